// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "core/clock.hpp"
#include "core/task.hpp"
#include "distributed/peers/peers.hpp"
#include "distributed/placement/directory.hpp"
#include "distributed/repair/hand_over.hpp"
#include "distributed/repair/held_copies.hpp"
#include "distributed/repair/repair_book.hpp"
#include "services/library/song_store.hpp"

namespace kadenza::distributed::repair {

/// Songs for HandOver. A request names them, and the replica copies what it lacks. One coroutine at a time.
class SongHandoff final : public HandoffSource {
 public:
  /// All outlive it.
  struct Parts {
    placement::Directory& directory;
    peers::Peers& peers;
    services::library::SongStore& songs;
    HeldCopies& held;
    RepairBook& book;
    const core::Clock& clock;
  };
  explicit SongHandoff(Parts parts) : parts_(parts) {}

  core::Task<core::Result<v1::KeepReply>> request_leases(kademlia::Contact to, std::vector<HeldCopy> copies,
                                                         std::vector<core::NodeId> instead_of) override;
  core::Task<void> delete_copy(HeldCopy copy) override;

  /// Tells every other member that this node leaves.
  core::Task<void> announce_leaving();

 private:
  const Parts parts_;
};

}  // namespace kadenza::distributed::repair
