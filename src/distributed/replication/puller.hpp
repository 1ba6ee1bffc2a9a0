// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/song.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/kademlia/contact.hpp"
#include "distributed/replication/remote_replicas.hpp"
#include "distributed/replication/source_turn.hpp"
#include "distributed/replication/transfers.hpp"
#include "services/library/row_store.hpp"

namespace kadenza::distributed::replication {

/// Gets a song's bytes in the cheapest way: from a file on this node, as a delta against another version, or
/// whole (docs/design/decisions/transfers.md). It goes on for as long as bytes keep arriving. When a way or a
/// source fails, stalls or yields wrong bytes, the next one continues at the last verified chunk; the error
/// is that of the last source. Must be awaited on a strand or a single thread; its arguments outlive it.
class Puller {
 public:
  struct Parts {
    RemoteReplicas& replicas;
    services::library::SongStore& songs;
    services::library::RowStore* rows;  ///< may be null
    Transfers& transfers;
    const core::Clock& clock;
    core::Timers& timers;
    boost::asio::any_io_executor blocking;
    Traffic traffic;
    std::optional<SourceTurn> source_turn;
  };
  Puller(const Parts& parts, const core::SongRecord& record, Transfer& transfer)
      : parts_(parts), record_(record), transfer_(transfer) {}

  /// Writes the rest of the audio to the transfer's file, and returns the verified cover if the song has one.
  /// Other songs with that cover may wait until this object is destroyed, so commit the file first.
  /// If a background copy's sources have lost the cover, it is taken from the tags, or else from `all_nodes`.
  /// If those are given and lack it too, the result is none, so that the audio is still saved.
  core::Task<core::Result<std::optional<core::Image>>> pull(const std::vector<kademlia::Contact>& sources,
                                                            const std::vector<kademlia::Contact>& all_nodes);

 private:
  core::Task<core::Result<void>> audio(const std::vector<kademlia::Contact>& sources);
  /// If the last of `sources` has the file in a library folder, waits while one of the others reads it there.
  core::Task<void> await_source_turn(std::vector<kademlia::Contact> sources);
  /// Continues up to `end` with the bytes that a file on this node has at the same offsets.
  core::Task<core::Result<void>> copy_local(core::Digest file, std::uint64_t end);
  /// Succeeds before the end of the file if the basis turns out to be useless.
  core::Task<core::Result<void>> patch_from(kademlia::Contact source, const core::SongRecord& basis);
  struct Patched;
  core::Task<core::Result<Patched>> patch_segment(kademlia::Contact source, const core::Song& basis,
                                                  core::ByteRange segment);
  core::Task<core::Result<void>> audio_from(kademlia::Contact source);
  /// Verifies and writes the complete chunks at the front of `bytes`, and removes them from it.
  core::Task<core::Result<void>> write_chunks(std::vector<std::uint8_t>& bytes);

  core::Task<core::Result<std::optional<core::Image>>> cover(const std::vector<kademlia::Contact>& sources);
  core::Task<core::Result<core::Image>> cover_from(kademlia::Contact source);
  core::Task<std::optional<core::Image>> local_cover(std::uint64_t size);
  /// Waits until no other transfer is getting these bytes.
  core::Task<void> claim_cover(core::Digest hash);

  const Parts& parts_;
  const core::SongRecord& record_;
  Transfer& transfer_;
  std::shared_ptr<const core::Digest> cover_claim_;
};

}  // namespace kadenza::distributed::replication
