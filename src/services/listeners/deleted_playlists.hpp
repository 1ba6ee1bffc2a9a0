// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "services/listeners/last_known_store.hpp"
#include "services/listeners/playlist_document.hpp"

namespace kadenza::services::listeners {

/// Keeps a copy of each deleted playlist for core::kPlaylistRetention, and a list of them for each owner.
///
/// Removing a document is final, so a playlist comes back under another id. That id follows from the old one
/// and the copy keeps its stamps, so two restores at once give one playlist. Expired copies are erased when
/// their owner lists them or deletes another. Checks no permission. Made for one operation; `documents`
/// outlives it.
class DeletedPlaylists {
 public:
  template <class T = void>
  using Async = core::Task<core::Result<T>>;

  DeletedPlaylists(LastKnownStore& documents, core::WallTime now, core::Receipt receipt,
                   core::Deadline deadline)
      : documents_(documents), now_(now), receipt_(std::move(receipt)), deadline_(deadline) {}

  static core::PlaylistId restored_id(const core::PlaylistId& id);
  /// Whether somebody other than the owner deleted it. False for a copy that an earlier release stored.
  static bool is_deleted_by_admin(const Document& copy);

  /// Saves a copy of the playlist. Must succeed before the playlist is removed.
  Async<> keep(core::PlaylistId id, const Document& playlist, v1::PlaylistSummary header, bool by_admin);
  /// Newest first.
  Async<std::vector<core::PlaylistInfo>> list(core::Principal owner);
  /// An empty document if there is no copy, or it has expired.
  Async<Document> find(core::PlaylistId id);
  /// Writes the playlist restored_id(id), without listing it.
  Async<LastKnownStore::Known> restore(core::PlaylistId id, const Document& copy);
  Async<> erase(core::PlaylistId id, core::Principal owner);
  /// Erases a few of the copies that have reached kPlaylistErasureAge or exceed core::kPlaylistsMax.
  Async<> expire(core::Principal owner);

 private:
  Async<std::vector<core::PlaylistInfo>> list_with_expired(core::Principal owner);
  Async<> expire_log(core::PlaylistId id);
  bool expired(core::WallTime deleted) const { return deleted + core::kPlaylistRetention <= now_; }

  LastKnownStore& documents_;
  const core::WallTime now_;
  const core::Receipt receipt_;
  const core::Deadline deadline_;
};

/// The present id of a playlist that was deleted and restored, for the links and rules that name the old one.
/// Nothing for any other playlist, or if it cannot be read. Checks no permission.
core::Task<std::optional<core::PlaylistId>> restored_playlist(LastKnownStore& documents, core::PlaylistId id,
                                                              core::Deadline deadline);

}  // namespace kadenza::services::listeners
