// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <memory>

#include "services/library/editing/editing.hpp"
#include "services/library/health_check.hpp"
#include "services/library/referenced_songs.hpp"

/// Builds the implementation of ReferencedSongs, which adds the files of library folders without copying
/// them.
namespace kadenza::services::library {

/// The cluster operations that ReferencedSongs needs. Thread-safe.
class ReferenceReplicas {
 public:
  virtual ~ReferenceReplicas() = default;

  virtual core::NodeId self() const = 0;
  virtual std::uint32_t replicas() const = 0;
  /// Stores the song on this node alone. Repair copies it to its replicas.
  virtual core::Task<core::Result<HeldSong>> store_here(std::shared_ptr<IncomingSong> bytes,
                                                        ExaminedSong song, core::Deadline deadline) = 0;
  /// Sends a row that is merged here to other nodes, unless they fetch it by themselves.
  virtual core::Task<void> offer_row(core::Song row) = 0;
  /// Call when this node has lost its copy. Marks the song missing if no member has one, now or when all have
  /// answered. If the deadline has passed, the members are asked later.
  virtual core::Task<void> note_copy_lost(core::Song row, core::Deadline deadline) = 0;
  /// Whether this node's reference would count as a copy of the song.
  virtual bool may_be_source(const core::Song& row) const = 0;
};

/// `editing->songs` must have references. A standalone node gives neither `cluster` nor `list_nodes`.
std::unique_ptr<ReferencedSongs> make_referenced_songs(std::shared_ptr<const Editing> editing,
                                                       std::shared_ptr<ReferenceReplicas> cluster = nullptr,
                                                       ListNodes list_nodes = {});

/// kNotFound, for the audio of a song that is marked missing.
core::Error missing_song_error();

}  // namespace kadenza::services::library
