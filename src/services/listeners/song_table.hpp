// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <unordered_map>
#include <vector>

#include "core/music_library.hpp"

namespace kadenza::services::listeners {

/// Caches library lookups for one operation, so that each song is looked up once. Call load() or require()
/// before find(). Not thread-safe; `library` must outlive it.
class SongTable {
 public:
  explicit SongTable(core::MusicLibrary& library) : library_(library) {}

  core::Task<core::Result<void>> load(std::vector<core::SongId> ids, core::Deadline deadline);
  /// The same, but kNotFound names the first song that the library lacks.
  core::Task<core::Result<void>> require(std::vector<core::SongId> ids, core::Deadline deadline);
  /// Null if it is not loaded or the library lacks it.
  const core::Song* find(const core::SongId& id) const;

 private:
  core::MusicLibrary& library_;
  std::unordered_map<core::SongId, std::optional<core::Song>> songs_;
};

/// The outcome of checking the ids of a play, star or bookmark. A node that has not caught up cannot check
/// them, and trusts a client that accepts unreplicated writes: most apps never retry.
inline core::Result<void> trusted_while_behind(core::Result<void> checked, const core::Receipt& receipt) {
  if (!checked && checked.error().code == core::Errc::kUnavailable && receipt.accepts_unreplicated())
    return {};
  return checked;
}

}  // namespace kadenza::services::listeners
