// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/song.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/kademlia/contact.hpp"
#include "distributed/replication/remote_replicas.hpp"
#include "distributed/replication/transfers.hpp"

namespace kadenza::distributed::replication {

/// Copies a song from nodes that have it, for as long as bytes keep arriving. When a source fails, stalls or
/// sends wrong bytes, the next one continues at the last verified chunk; the error is that of the last
/// source. Must be awaited on a strand or a single thread; its arguments outlive it.
class Puller {
 public:
  Puller(RemoteReplicas& replicas, const core::Clock& clock, core::Timers& timers,
         const core::SongRecord& record, Transfer& transfer)
      : replicas_(replicas), clock_(clock), timers_(timers), record_(record), transfer_(transfer) {}

  /// Writes the rest of the audio to the transfer's file.
  core::Task<core::Result<void>> audio(const std::vector<kademlia::Contact>& sources);
  /// The cover of the song, verified; nothing when it has none.
  core::Task<core::Result<std::optional<core::Image>>> cover(const std::vector<kademlia::Contact>& sources);

 private:
  core::Task<core::Result<void>> audio_from(kademlia::Contact source);
  core::Task<core::Result<core::Image>> cover_from(kademlia::Contact source);
  /// Verifies and writes the complete chunks at the front of `bytes`, and removes them from it.
  core::Task<core::Result<void>> write_chunks(std::vector<std::uint8_t>& bytes);

  RemoteReplicas& replicas_;
  const core::Clock& clock_;
  core::Timers& timers_;
  const core::SongRecord& record_;
  Transfer& transfer_;
};

}  // namespace kadenza::distributed::replication
