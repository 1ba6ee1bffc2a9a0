// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/memory_shard_index.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <utility>

#include "services/search/paging.hpp"
#include "services/search/scoring.hpp"

namespace kadenza::sim {

using services::search::Hit;
using services::search::ShardSet;

core::Task<core::Result<core::SearchResults>> MemoryShardIndex::search(core::SearchRequest request,
                                                                       core::Deadline deadline) {
  KADENZA_CO_TRY(const auto page, services::search::page_query(request));
  KADENZA_CO_TRY(const auto hits, co_await find(page.first, deadline));
  KADENZA_CO_TRY(auto loaded, co_await load(page.first, hits, deadline));
  if (hits.next) loaded.results.next = page.cursor_after(*hits.next);
  loaded.results.partial = !indexed().all();
  co_return std::move(loaded.results);
}

core::Task<core::Result<services::search::ShardHits>> MemoryShardIndex::find(
    services::search::ShardQuery query, core::Deadline) {
  services::search::ShardHits hits{.searched = query.shards & indexed()};
  rows_.for_each([&](const core::Song& song) {
    if (query.pass > 0 || song.hidden() || !hits.searched[song.id.bytes[0]]) return;
    const Hit hit{services::search::score(services::search::kTiers.front(), song.first_stored),
                  core::Digest{song.id.bytes}};
    if (!query.after || *query.after < hit) hits.songs.push_back(hit);
  });
  std::ranges::sort(hits.songs, std::less<>());
  if (hits.songs.size() > query.songs && query.songs > 0) hits.next = hits.songs[query.songs - 1];
  hits.songs.resize(std::min<std::size_t>(hits.songs.size(), query.songs));
  co_return hits;
}

core::Task<core::Result<services::search::LoadedHits>> MemoryShardIndex::load(
    services::search::ShardQuery, services::search::ShardHits hits, core::Deadline) {
  services::search::LoadedHits loaded;
  for (const auto& hit : hits.songs) {
    const core::SongId id{hit.id.bytes};
    auto row = rows_.row(id);
    if (!row) loaded.unknown_songs.push_back(id);
    if (row && !row->hidden()) loaded.results.songs.push_back({std::move(*row), hit.score, {}});
  }
  co_return loaded;
}

ShardSet MemoryShardIndex::indexed() const {
  const auto now = clock_.now();
  ShardSet ready;
  for (std::size_t shard = 0; shard < ready.size(); ++shard) ready[shard] = ready_at_.at(shard) <= now;
  return ready & assigned_;
}

services::search::ShardStatus MemoryShardIndex::status() const {
  return {.assigned = assigned_, .building = indexed() != assigned_};
}

void MemoryShardIndex::assign(ShardSet shards) {
  constexpr auto kIndexingTime = std::chrono::seconds(5);
  const auto added = shards & ~std::exchange(assigned_, shards);
  for (std::size_t shard = 0; shard < added.size(); ++shard) {
    if (added[shard]) ready_at_.at(shard) = clock_.now() + kIndexingTime;
  }
}

}  // namespace kadenza::sim
