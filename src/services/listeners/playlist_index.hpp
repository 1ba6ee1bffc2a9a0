// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/listeners/playlists.hpp"
#include "services/listeners/last_known_store.hpp"
#include "services/listeners/playlist_document.hpp"

namespace kadenza::services::listeners {

/// Lists playlists without reading them (docs/reference/formats/personal-data.md).
///
/// Each owner has an index of their playlists, which is also their shard of the shared list; a directory
/// names the owners who have shared one. Only creation lists a playlist, so no late summary brings a removed
/// one back. Name, comment and visibility are mirrored under the stamps that they have in the playlist, so
/// the index converges to the same values whichever summary is written last. Earlier releases stored no
/// mirrors, and a common list instead of the directory. That list is still read for its owners, but not
/// written.
///
/// An index is a hint: an entry goes only when its playlist is known to be removed. Made for one operation;
/// `documents` outlives it.
class PlaylistIndex {
 public:
  template <class T = void>
  using Async = core::Task<core::Result<T>>;

  PlaylistIndex(LastKnownStore& documents, core::Receipt receipt, core::Deadline deadline);

  /// The user's own playlists and the shared ones of others, by id. Shards that cannot be read are skipped,
  /// but an empty result is an error unless the reads were complete.
  Async<std::vector<core::PlaylistInfo>> list(core::Principal who);

  /// Must succeed before one of the owner's playlists stops being private.
  Async<> add_owner(v1::Owner owner);
  /// Lists a new playlist. kTooLarge: the owner has no room for another playlist, and nothing was listed.
  Async<> add(core::PlaylistId id, const Document& playlist, v1::PlaylistSummary summary);
  /// Updates the playlist's entry, if it is listed. In a full index only the visibility is updated.
  Async<> update(core::PlaylistId id, const Document& playlist, v1::PlaylistSummary summary);
  /// The same, but it writes only if the entry differs. Without `counted`, the listed totals stay.
  Async<> repair(core::PlaylistId id, const Document& playlist, v1::PlaylistSummary summary, bool counted);
  Async<> remove(core::PlaylistId id, v1::Owner owner);
  /// Unlists a removed playlist, whose document no longer names its owner.
  Async<> remove_wherever_listed(core::PlaylistId id, core::Principal who);

 private:
  struct Shard {
    std::string name;
    LastKnownStore::Shared index;
  };
  struct Shards {
    std::vector<Shard> read;  ///< the user's own first
    bool complete = true;
  };
  Async<Shards> shards(core::Principal who);
  Async<> edit(std::string name, Store::Change change);

  LastKnownStore& documents_;
  const core::Receipt receipt_;
  const core::Deadline deadline_;
};

std::vector<core::PlaylistId> listed_playlists(const Document& index);

}  // namespace kadenza::services::listeners
