// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/clock.hpp"
#include "distributed/kademlia/contact.hpp"
#include "distributed/peers/peers.hpp"
#include "services/library/editing/joined_rows.hpp"

namespace kadenza::distributed::catalogue {

/// Gives access to one member's catalogue by RPC, for a joining node that does not serve its own yet. Errors
/// are those of the RPC. `peers` and `clock` outlive the result.
services::library::ClusterRows rows_of_member(peers::Peers& peers, const core::Clock& clock,
                                              const kademlia::Contact& member);

}  // namespace kadenza::distributed::catalogue
