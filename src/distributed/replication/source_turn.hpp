// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/kademlia/contact.hpp"
#include "distributed/peers/peers.hpp"
#include "distributed/replication/transfers.hpp"

namespace kadenza::distributed::replication {

/// Lets one replica at a time read a file from its library folder's node, so that the file crosses that
/// uplink once and the others find it on that replica.
///
/// This is Burns's mutual exclusion with one flag for each node, Transfer::wants_source, which the others
/// poll. A replica raises its flag, and goes on once it sees no other. While a node with a lower id has its
/// flag raised, it lowers its own. A node that does not answer or makes no progress is ignored, which costs a
/// second transfer and nothing else. Stateless; the references outlive it.
struct SourceTurn {
  /// Returns with the flag raised. Throws when cancelled.
  core::Task<void> wait(Transfer& transfer, std::vector<kademlia::Contact> replicas) const;

  core::NodeId self;
  peers::Peers& peers;
  const core::Clock& clock;
  core::Timers& timers;
};

}  // namespace kadenza::distributed::replication
