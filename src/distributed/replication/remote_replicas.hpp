// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <unordered_map>
#include <vector>

#include "core/error.hpp"
#include "core/task.hpp"
#include "distributed/peers/peers.hpp"
#include "distributed/streaming/replicas.hpp"
#include "distributed/transfer/uplink.hpp"

namespace kadenza::distributed::replication {

class ReadWindow;
using streaming::PartialCover;
using transfer::Traffic;

/// Reading from other nodes by the calls of proto/replication.proto.
class RemoteReplicas final : public streaming::Replicas {
 public:
  /// In the background: nobody waits for what is read, and listeners go first.
  explicit RemoteReplicas(peers::Peers& peers, bool background = false)
      : peers_(peers), background_(background) {}

  Traffic traffic() const noexcept { return background_ ? Traffic::kBackground : Traffic::kForeground; }

  using Replicas::read;
  core::Task<core::Result<streaming::RemotePiece>> read(kademlia::Contact from,
                                                        streaming::PieceRequest wanted,
                                                        core::Deadline deadline) override;
  core::Task<core::Result<PartialCover>> cover_part(kademlia::Contact from, core::SongId id,
                                                    core::ByteRange range, core::Deadline deadline) override;
  core::Task<core::Result<core::Image>> cover(kademlia::Contact from, core::SongId id,
                                              core::Deadline deadline) override;
  core::Task<core::Result<core::DerivedFacts>> facts(kademlia::Contact from, core::SongId id,
                                                     core::Deadline deadline) override;

  /// The same for certain audio: what the node holds, or what it offers.
  core::Task<core::Result<std::vector<std::uint8_t>>> read_audio(kademlia::Contact from, core::Song song,
                                                                 core::ByteRange range,
                                                                 core::Deadline deadline,
                                                                 Traffic kind = Traffic::kForeground);
  /// The same as a delta (transfer/delta.hpp).
  core::Task<core::Result<std::vector<std::uint8_t>>> read_delta(
      kademlia::Contact from, const core::Song& song, core::ByteRange range,
      std::span<const std::uint8_t> signature, std::uint64_t limit, core::Deadline deadline, Traffic kind);
  /// Appends up to `length` further bytes to `partial`.
  core::Task<core::Result<void>> read_cover(kademlia::Contact from, core::SongId id,
                                            std::optional<core::Digest> audio, std::uint64_t length,
                                            PartialCover& partial, core::Deadline deadline, Traffic kind);

  /// Shared by the copies from `source`. One that was idle starts afresh, because the link may have changed.
  std::shared_ptr<ReadWindow> window(const core::NodeId& source, core::Instant now);

 private:
  core::Task<core::Result<PartialCover>> request_cover(kademlia::Contact from, core::SongId id,
                                                       std::optional<core::Digest> audio,
                                                       core::ByteRange range, core::Deadline deadline,
                                                       Traffic kind);

  struct RecentWindow {
    std::shared_ptr<ReadWindow> window;
    core::Instant used;
  };

  peers::Peers& peers_;
  const bool background_;
  std::mutex mutex_;  // guards the one below
  std::unordered_map<core::NodeId, RecentWindow> windows_;
};

}  // namespace kadenza::distributed::replication
