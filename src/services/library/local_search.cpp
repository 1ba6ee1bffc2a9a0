// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/local_search.hpp"

#include <algorithm>

#include "core/blocking.hpp"

namespace kadenza::services::library {

// Read-your-writes. The search waits, not the upload, so that an import keeps sharing commits.
core::Task<bool> LocalSearch::catch_up(core::Deadline deadline) {
  const auto now = clock_.now();
  return updater_.catch_up(std::min<core::Duration>(kIndexTimeout, (std::max(deadline, now) - now) / 2));
}

template <class Work>
core::Task<std::invoke_result_t<Work>> LocalSearch::run(core::Deadline deadline, Work work) {
  auto timely = [this, deadline, &work]() -> std::invoke_result_t<Work> {
    if (clock_.now() <= deadline) return calls_.run(work);
    return core::fail(
        core::Errc::kDeadlineExceeded,
        core::message("request_queue_timeout", "the request timed out in the node's queue; try again"));
  };
  if (calls_.expected()) co_return timely();
  co_return co_await core::run_on(blocking_, std::move(timely));
}

core::Task<core::Result<core::SearchResults>> LocalSearch::search(core::SearchRequest request,
                                                                  core::Deadline deadline) {
  if (request.lyrics) co_return co_await lyrics_.search(std::move(request), deadline);
  bool current = updater_.current();
  if (!current) current = co_await catch_up(deadline);
  auto results = co_await run(deadline, [this, &request] { return index_.search(request); });
  if (results && !current) results->partial = true;
  co_return results;
}

core::Task<core::Result<search::ShardHits>> LocalSearch::find(search::ShardQuery query,
                                                              core::Deadline deadline) {
  if (query.pass == search::kLyricsPass) co_return co_await lyrics_.find(std::move(query), deadline);
  bool current = updater_.current();
  if (!current) current = co_await catch_up(deadline);
  auto hits = co_await run(deadline, [this, &query] { return index_.find(query); });
  if (hits && !current) hits->searched.reset();
  co_return hits;
}

core::Task<core::Result<search::LoadedHits>> LocalSearch::load(search::ShardQuery query,
                                                               search::ShardHits hits,
                                                               core::Deadline deadline) {
  if (query.pass == search::kLyricsPass) co_return co_await lyrics_.load(std::move(query), std::move(hits));
  co_return co_await run(deadline, [this, &query, &hits] { return index_.load(query, hits); });
}

void LocalSearch::assign(search::ShardSet shards) {
  if (index_.assign(shards)) updater_.notify();
}

}  // namespace kadenza::services::library
