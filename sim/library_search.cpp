// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/library_search.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "distributed/placement/order.hpp"
#include "distributed/placement/partition.hpp"

namespace kadenza::sim {
namespace {

constexpr core::Duration kSearchTimeout = std::chrono::seconds(10);
constexpr core::Duration kPagingTimeout = std::chrono::minutes(5);

/// Pages so small that most end within several nodes' hits.
core::SearchRequest small_page() {
  return {.query = "song", .songs = 5, .albums = 0, .artists = 0, .cursor = {}};
}

core::Task<void> search_once(LibraryWorld& world, MemberProcess& process) {
  const auto deadline = world.now() + kSearchTimeout;
  const auto page = co_await process.search().search(small_page(), deadline);
  if (!process.alive()) co_return;
  if (!page || world.now() > deadline) {
    world.violation("a search has no results by its deadline");
    co_return;
  }
  std::set<core::SongId> ids;
  for (const auto& song : page->songs) {
    if (!ids.insert(song.item.id).second) world.violation("a page has song {} twice", song.item.id.text());
  }
  world.happened(page->partial ? "partial searches" : "complete searches");
}

core::Task<void> page_through(LibraryWorld& world, const LibraryHost& host) {
  std::vector<core::SongId> found;
  auto request = small_page();
  do {
    const auto page = co_await host.running()->search().search(request, world.now() + kSearchTimeout);
    if (!page || page->partial) {
      world.violation("a search through host {} is incomplete after healing", host.address);
      co_return;
    }
    for (const auto& song : page->songs) found.push_back(song.item.id);
    request.cursor = page->next;
  } while (!request.cursor.empty());

  for (const auto& [key, song] : world.acknowledged()) {
    const auto row = host.rows.row(song.id);
    const auto times = std::ranges::count(found, song.id);
    if (times != (row && row->hidden() ? 0 : 1))
      world.violation("a search through host {} finds song {} {} times", host.address, song.id.text(), times);
  }
  const auto rank = [&](const core::SongId& id) {
    return std::tuple(-host.rows.row(id)->first_stored.time_since_epoch().count(), id);
  };
  if (!std::ranges::is_sorted(found, {}, rank))
    world.violation("a search through host {} is out of order", host.address);
}

}  // namespace

void search_during_faults(LibraryWorld& world) {
  if (!world.options().partial_indexes) return;
  const auto hosts = world.running();
  if (hosts.empty()) return;
  auto* const process = hosts[world.engine().random().below(hosts.size())]->running();
  world.spawn([&world, process] { return search_once(world, *process); });
}

std::optional<std::string> misplaced_shards(LibraryWorld& world) {
  if (!world.options().partial_indexes) return std::nullopt;
  const auto hosts = world.running();
  std::vector<distributed::kademlia::Contact> members;
  std::vector<services::search::ShardSet> indexed;
  for (const auto* host : hosts) {
    members.push_back(host->contact);
    indexed.push_back(host->running()->shard_index().indexed());
  }
  const auto& settings = world.options().settings;
  for (std::uint32_t shard = 0; shard < services::search::kSongShards; ++shard) {
    auto order = distributed::placement::order(distributed::placement::partition_of_shard(shard), members,
                                               settings.candidates);
    order.resize(std::min<std::size_t>(order.size(), settings.replicas));
    for (std::size_t i = 0; i < hosts.size(); ++i) {
      const bool placed = std::ranges::count(order, hosts[i]->id, &distributed::kademlia::Contact::id) > 0;
      if (placed != indexed[i][shard])
        return fmt::format("host {} {} search shard {}", hosts[i]->address, placed ? "lacks" : "keeps",
                           shard);
    }
  }
  return std::nullopt;
}

void check_searches(LibraryWorld& world) {
  if (!world.options().partial_indexes) return;
  const auto left = std::make_shared<std::size_t>(0);
  for (const auto* host : world.running()) {
    ++*left;
    world.spawn([&world, host, left]() -> core::Task<void> {
      co_await page_through(world, *host);
      --*left;
    });
  }
  for (const auto end = world.now() + kPagingTimeout; *left > 0 && world.now() < end;)
    world.run_for(std::chrono::seconds(1));
  if (*left > 0) world.violation("paging through search results never ends");
}

}  // namespace kadenza::sim
