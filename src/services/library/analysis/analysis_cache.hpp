// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>

#include "core/ids.hpp"
#include "core/song.hpp"

namespace kadenza::services::catalogue {
class Connection;
}

namespace kadenza::services::library {

/// Loudness and waveforms by recording_key(), in an SQLite file. Entries outlast the songs' records, which a
/// retag replaces. An error is a miss, and a corrupt file is deleted. Thread-safe; calls block.
class AnalysisCache {
 public:
  explicit AnalysisCache(std::filesystem::path file);
  ~AnalysisCache();

  std::optional<core::DerivedFacts> find(const core::Digest& recording);
  /// Drops the oldest entries beyond `entries_max`.
  void put(const core::Digest& recording, const core::DerivedFacts& facts, std::uint64_t entries_max);

 private:
  void with_connection(const std::function<void(catalogue::Connection&)>& work);

  const std::filesystem::path file_;
  std::mutex mutex_;  // guards the one below
  std::unique_ptr<catalogue::Connection> connection_;
};

}  // namespace kadenza::services::library
