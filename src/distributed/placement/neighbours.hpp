// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <vector>

#include "core/ids.hpp"
#include "distributed/kademlia/contact.hpp"

namespace kadenza::distributed::placement {

inline constexpr std::size_t kNeighboursMin = 5;

/// The nodes with which `self` gossips: the nearest one of each k-bucket, then the nearest of the others up
/// to kNeighboursMin. That is about log2 n nodes, and as in a Kademlia lookup, every hop along them shares
/// one more bit with its target. Pure; `live` in any order, with repetitions or without.
std::vector<kademlia::Contact> choose_neighbours(const core::NodeId& self,
                                                 std::vector<kademlia::Contact> live);

}  // namespace kadenza::distributed::placement
