// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

#include "core/ids.hpp"
#include "core/song.hpp"
#include "services/library/analysis/derived_database.hpp"

namespace kadenza::services::library {

/// Loudness and waveforms by recording_key(), in an SQLite file. Entries outlast the songs' records, which a
/// retag replaces. An error is a miss, and a corrupt file is deleted. Thread-safe; calls block.
class AnalysisCache {
 public:
  explicit AnalysisCache(std::filesystem::path file);

  std::optional<core::DerivedFacts> find(const core::Digest& recording);
  /// Drops the oldest entries beyond `entries_max`.
  void put(const core::Digest& recording, const core::DerivedFacts& facts, std::uint64_t entries_max);

 private:
  DerivedDatabase database_;
};

}  // namespace kadenza::services::library
