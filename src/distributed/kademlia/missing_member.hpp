// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

#include "distributed/kademlia/routing_table.hpp"

namespace kadenza::distributed::kademlia {

inline constexpr std::chrono::seconds kMissingMemberInterval{30};

/// Picks, in turn, one of the cluster's other members that the table lacks although it has room for it. Nodes
/// that restart during a network partition forget the other side, and no lookup leads back to it. Pinging one
/// such member in each interval reunites the sides. Pure.
inline std::optional<NodeId> missing_member(const RoutingTable& table, const Config& config,
                                            std::vector<NodeId> members, std::size_t turn) {
  const auto buckets = table.buckets();
  std::erase_if(members, [&](const NodeId& id) {
    const auto shared = static_cast<std::size_t>(distance(table.self(), id).leading_zeros());
    const Bucket& bucket = buckets[std::min(shared, buckets.size() - 1)];
    return id == table.self() || bucket.live.size() >= config.bucket_size || table.find(id) != nullptr;
  });
  if (members.empty()) return std::nullopt;
  return members[turn % members.size()];
}

}  // namespace kadenza::distributed::kademlia
