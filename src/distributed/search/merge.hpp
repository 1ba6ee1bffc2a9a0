// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <span>

#include "services/search/shard_index.hpp"

namespace kadenza::distributed::search {

/// Merges several nodes' hits into the page of at most `songs` songs (1 or more) that a single index of all
/// their shards would have returned. Albums and artists come from an answer that searched them completely, or
/// else from the first. Pure.
services::search::ShardHits merge_hits(std::span<const services::search::ShardHits> answers,
                                       std::size_t songs);

}  // namespace kadenza::distributed::search
