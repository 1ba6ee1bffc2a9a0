// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>

#include "core/task.hpp"
#include "distributed/search/parts.hpp"
#include "distributed/search/shard_map.hpp"

/// Keeps the set of shards in this node's search index in line with placement and the index's size budget.
namespace kadenza::distributed::search {

/// Tells this node's index which shards to have: those placed on it, and more while they fit its budget. It
/// gives a shard up only when every node on which that is placed says that it has indexed it. Runs until it
/// is cancelled. A node whose budget holds the whole index sends nothing once that is built.
core::Task<void> keep_shards(const SearchParts& parts, ShardMap& map);

/// The shards with a rank below `replicas`, and those with the next lowest ranks up to `affordable` in all:
/// the ones that this node would take over first. Pure.
ShardSet shards_to_index(const ShardMap::View& view, std::size_t replicas, std::size_t affordable);

}  // namespace kadenza::distributed::search
