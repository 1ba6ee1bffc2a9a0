// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"
#include "distributed/cluster/settings.hpp"
#include "distributed/kademlia/contact.hpp"
#include "distributed/placement/directory.hpp"
#include "distributed/repair/branch.hpp"
#include "distributed/replication/holder.hpp"
#include "distributed/replication/remote_replicas.hpp"
#include "services/library/row_store.hpp"
#include "services/library/song_store.hpp"

namespace kadenza::distributed::repair {

/// Copies songs to this node in the background, at repair's pace. Every chunk is verified; a song is there,
/// durably, or not at all. Thread-safe.
class Fetcher {
 public:
  struct Parts {
    replication::Holder& holder;
    services::library::SongStore& songs;
    services::library::RowStore* rows;  ///< may be null without library folders
    placement::Directory& directory;
    replication::RemoteReplicas& records;   ///< small as they are, they do not wait for the pace
    replication::RemoteReplicas& replicas;  ///< over calls that keep to it
    const core::Clock& clock;
    cluster::LiveSettings settings;
  };
  explicit Fetcher(Parts parts) : parts_(std::move(parts)) {}

  /// Makes this node a holder of the song, as `source` has it; of two records of one song the winner stays.
  /// The bytes that were copied: 0 when what is here stays.
  core::Task<core::Result<std::uint64_t>> fetch(HeldCopy wanted, kademlia::Contact source);

  /// The same for a song of which this node has only a reference that does not count.
  core::Task<core::Result<std::uint64_t>> fetch_beside_reference(HeldCopy wanted, kademlia::Contact source);

  /// Replaces what the disk lost of a held song, from any other holder. kNotFound: it is not held here, or
  /// it is a file that its folder has given up and that no other node has.
  core::Task<core::Result<void>> mend(core::SongId id, std::optional<kademlia::Contact> offered);

 private:
  /// Fetches the song that plays the hold's file, if `source` has one, so that the file is sent only once.
  core::Task<core::Result<std::uint64_t>> fetch_song_of(core::Song hold, kademlia::Contact source);
  /// `source`, after the other replicas if it has the song in a library folder.
  core::Task<std::vector<kademlia::Contact>> sources_of(core::Song song, kademlia::Contact source);
  core::Task<std::vector<kademlia::Contact>> cover_sources_of(core::Song song, kademlia::Contact source);

  const Parts parts_;
};

}  // namespace kadenza::distributed::repair
