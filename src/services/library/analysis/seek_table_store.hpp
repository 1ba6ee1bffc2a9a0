// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <functional>
#include <optional>

#include "core/lru_cache.hpp"
#include "core/seek_table.hpp"
#include "services/library/analyser.hpp"
#include "services/library/analysis/derived_database.hpp"

namespace kadenza::services::library {

/// Seek tables by the hash of their file, in `seek.db`. It is a cache: a missing table is made from this
/// node's copy, or fetched from a node that has one. Thread-safe; the arguments outlive it.
class SeekTableStore final : public core::SeekTables {
 public:
  /// `make_later` hears of a file that could not be demuxed while a listener waited.
  SeekTableStore(const Analyser::Parts& parts, const std::atomic<AnalysisPeers*>& peers,
                 std::function<void(core::SongId)> make_later);

  core::Task<std::optional<Found>> find(core::Song song, core::Deadline deadline) override;
  /// The table of this node's copy, which is made if it is missing. kNotFound if it stores no such file, and
  /// kUnsupportedMedia if that can have no table. Without `audio`, whichever file it stores for the song.
  core::Task<core::Result<core::SeekTable>> own(core::SongId id, std::optional<core::Digest> audio,
                                                core::Deadline deadline);

 private:
  core::Task<std::optional<core::SeekTable>> load(core::Digest audio);
  /// Refuses a table that does not describe the song, as after damage.
  core::Task<core::Result<core::SeekTable>> keep(const core::Song& song, core::SeekTable table);

  const Analyser::Parts& parts_;
  const std::atomic<AnalysisPeers*>& peers_;
  const std::function<void(core::SongId)> make_later_;
  DerivedDatabase database_;
  core::LruCache<core::Digest, bool> without_table_{1024};
};

}  // namespace kadenza::services::library
