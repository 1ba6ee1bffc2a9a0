// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/background.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/music_library.hpp"
#include "core/network.hpp"
#include "core/rate_limiter.hpp"
#include "core/task.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/search/fan_out.hpp"
#include "distributed/search/parts.hpp"
#include "distributed/search/shard_map.hpp"
#include "services/search/paging.hpp"

namespace kadenza::distributed::search {

/// Searches the whole library: in this node's index if that has every shard, otherwise also through other
/// nodes (docs/design/decisions/search.md). Thread-safe. Must live as long as `executor` runs, since slow
/// requests outlast their search.
class ClusterSearch {
 public:
  explicit ClusterSearch(SearchParts parts);

  /// Registers the handlers of the Search RPC service. Call it before the server starts.
  void serve(peers::Handlers& handlers);
  void start();
  /// Stops the background tasks and waits for them. Call it once.
  core::Task<void> stop() { return background_.stop(); }

  /// Shards that nobody answers for make the results partial, never an error. kInvalidArgument as in
  /// page_query().
  core::Task<core::Result<core::SearchResults>> search(core::SearchRequest request, core::Deadline deadline);

  core::SearchState state() const;

 private:
  bool needs_other_nodes() const;
  /// On a strand of its own.
  core::Task<core::Result<core::SearchResults>> run_passes(services::search::PageQuery page,
                                                           core::Deadline deadline);
  core::Task<FanOut::Gathered> gather(services::search::ShardQuery query, ShardSet given_up,
                                      core::Deadline deadline);
  /// Looks up the nodes of shards that nobody answered for. True if it found members that were unknown.
  core::Task<bool> locate(ShardSet shards, core::Deadline deadline);
  /// Fetches the rows that this node lacks from the nodes that found them.
  core::Task<core::Result<services::search::LoadedHits>> load(const services::search::ShardQuery& query,
                                                              const FanOut::Gathered& gathered,
                                                              const services::search::ShardHits& hits,
                                                              core::Deadline deadline);
  core::Deadline step_deadline(core::Deadline deadline) const;

  const SearchParts parts_;
  ShardMap map_;
  SearchCounters counters_;
  core::KeyedRateLimiter shard_lookups_;
  core::Background background_;
};

}  // namespace kadenza::distributed::search
