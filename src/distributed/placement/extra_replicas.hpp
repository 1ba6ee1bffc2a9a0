// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "core/ids.hpp"
#include "distributed/placement/directory.hpp"

/// The rule for extra replicas (docs/design/replication.md). The functions are pure.
namespace kadenza::distributed::placement {

struct ExtraReplica {
  Candidate node;
  /// False when it is full, and so is every node that could take its place.
  bool has_room = true;
};

/// The nodes behind the first `replicas` that store the partition too, at most two.
///
/// If the replicas share a zone, or did lately, the first node outside that zone is one. If they and that
/// node have all been absent, the first node that is absent less often is one. A full node keeps its place,
/// because it may hold earlier songs; whoever offers it a song names it in `without` then. Draining nodes and
/// those in `without` are passed over. There is none for a single replica, or while the site of a replica is
/// unknown.
std::vector<ExtraReplica> extra_replicas(const Order& order, std::size_t replicas,
                                         std::span<const core::NodeId> without = {});

/// Whether `self` may have the only copy outside one zone, if the other copies are on `holders`: those whose
/// zones are known share one, and `self` is in another.
bool may_be_only_copy_elsewhere(const Order& order, std::span<const core::NodeId> holders,
                                const core::NodeId& self);

}  // namespace kadenza::distributed::placement
