// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/search/cluster_search.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include <boost/asio/strand.hpp>
#include <boost/asio/this_coro.hpp>

#include "core/await_on.hpp"
#include "core/test_node.hpp"
#include "distributed/kademlia/message.hpp"
#include "distributed/placement/partition.hpp"
#include "distributed/repair/lanes.hpp"
#include "distributed/search/hit_messages.hpp"
#include "distributed/search/merge.hpp"
#include "distributed/search/shard_keeper.hpp"

namespace kadenza::distributed::search {
namespace {

using services::search::count_song_shards;
using services::search::ShardHits;

/// For the other nodes' answers to one pass.
constexpr core::Duration kPassTimeout = std::chrono::seconds(2);
/// Limits of the lookups for missing shards, which are in vain while their nodes are offline.
constexpr unsigned kShardLookupsMax = 8;
constexpr core::Duration kShardLookupInterval = std::chrono::seconds(30);

core::Task<core::Result<v1::FindHitsReply>> find_for_peer(const SearchParts& parts,
                                                          v1::FindHitsRequest request,
                                                          core::Deadline deadline) {
  KADENZA_CO_TRY(auto query, query_from(request));
  const bool trusted = parts.has_all_rows();
  ShardHits hits;
  if (query.shards.any()) {
    KADENZA_CO_TRY(hits, co_await parts.index.find(std::move(query), deadline));
  }
  if (!trusted) hits.searched.reset();
  auto reply = to_message(hits);
  reply.set_indexed(pack_shards(trusted ? parts.index.indexed() : ShardSet()));
  co_return reply;
}

}  // namespace

ClusterSearch::ClusterSearch(SearchParts parts)
    : parts_(std::move(parts)),
      map_(parts_.directory, parts_.clock),
      shard_lookups_(1, kShardLookupInterval),
      background_(boost::asio::make_strand(parts_.executor)) {}

void ClusterSearch::serve(peers::Handlers& handlers) {
  handlers.add<v1::FindHitsRequest>([this](peers::Caller caller, v1::FindHitsRequest request) {
    if (!request.shards().empty()) ++counters_.served;
    return find_for_peer(parts_, std::move(request), caller.deadline);
  });
}

void ClusterSearch::start() {
  background_.spawn([this] { return keep_shards(parts_, map_); });
  if (parts_.read_lyrics) background_.spawn([this] { return parts_.index.keep_lyrics(parts_.read_lyrics); });
}

bool ClusterSearch::needs_other_nodes() const {
  if (parts_.index.indexed().all() && parts_.has_all_rows()) return false;
  return !parts_.index.status().assigned.all() || !parts_.directory.members().empty();
}

core::Task<core::Result<core::SearchResults>> ClusterSearch::search(core::SearchRequest request,
                                                                    core::Deadline deadline) {
  core::Result<core::SearchResults> results;
  const auto has_rows = co_await parts_.catalogue.catch_up().await_rows(deadline);
  if (needs_other_nodes()) {
    KADENZA_CO_TRY(const auto page, services::search::page_query(request));
    ++counters_.distributed;
    auto passes = [this, &page, deadline] { return run_passes(page, deadline); };
    const boost::asio::any_io_executor strand = boost::asio::make_strand(parts_.executor);
    results = co_await core::await_on(strand, passes);
  } else {
    ++counters_.local;
    results = co_await parts_.index.search(std::move(request), deadline);
    if (results && !has_rows) results->partial = true;
  }
  if (results && results->partial) ++counters_.partial;
  co_return results;
}

/// Leaves time for the steps that follow.
core::Deadline ClusterSearch::step_deadline(core::Deadline deadline) const {
  const auto now = parts_.clock.now();
  return now + std::min(core::scaled_timeout(kPassTimeout), (std::max(deadline, now) - now) / 2);
}

core::Task<core::Result<core::SearchResults>> ClusterSearch::run_passes(services::search::PageQuery page,
                                                                        core::Deadline deadline) {
  auto query = page.first;
  query.songs = std::max(query.songs, 1U);  // songs decide which pass counts
  core::SearchResults results;
  ShardSet missing;
  ShardSet unavailable;
  for (; query.pass < page.end_pass; ++query.pass) {
    auto gathered = co_await gather(query, missing, deadline);
    const bool located = co_await locate(gathered.missing & ~missing, deadline);
    if (located) gathered = co_await gather(query, missing, deadline);
    missing |= gathered.missing;
    unavailable |= gathered.missing & ~gathered.building;
    const auto hits = merge_hits(gathered.answers, query.songs);
    KADENZA_CO_TRY(auto loaded, co_await load(query, gathered, hits, deadline));

    results = std::move(loaded.results);
    if (hits.next && query.pass != services::search::kLyricsPass)
      results.next = page.cursor_after(*hits.next);
    results.partial =
        missing.any() || !loaded.unknown_songs.empty() || (loaded.unknown_names && !parts_.has_all_rows());
    if (unavailable.any()) results.reason = core::PartialReason::kNodesUnavailable;
    for (std::size_t i = 0; i < gathered.answers.size(); ++i) {
      const auto& id = gathered.nodes[i].id;
      const auto shards = count_song_shards(gathered.answers[i].searched);
      if (const auto same = std::ranges::find(results.nodes, id, &core::SearchedNode::id);
          same != results.nodes.end()) {
        same->shards += shards;
      } else if (shards > 0) {
        results.nodes.push_back({id, parts_.name_of(id), shards});
      }
    }
    if (!results.songs.empty() || hits.next || !loaded.unknown_songs.empty()) break;
    // An album's or artist's songs may be in the missing shards.
    if (missing.any() && (!results.albums.empty() || !results.artists.empty())) break;
    results.albums.clear();
    results.artists.clear();
  }
  if (page.first.songs == 0) {
    results.songs.clear();
    results.next.clear();
  }
  co_return results;
}

core::Task<FanOut::Gathered> ClusterSearch::gather(services::search::ShardQuery query, ShardSet given_up,
                                                   core::Deadline deadline) {
  const auto strand = co_await boost::asio::this_coro::executor;
  const auto fan_out = std::make_shared<FanOut>(parts_, map_, counters_, strand);
  co_return co_await fan_out->run(std::move(query), given_up, step_deadline(deadline));
}

/// A lookup is sure to find only the 20 nearest nodes, so in a larger cluster the directory may lack some.
core::Task<bool> ClusterSearch::locate(ShardSet shards, core::Deadline deadline) {
  if (shards.none() || parts_.enrolled() <= kademlia::kAnswerContactsMax || parts_.knows_all_members())
    co_return false;
  if (!shard_lookups_.take({}, parts_.clock.now())) co_return false;

  std::vector<placement::Partition> wanted;
  const std::uint64_t first = counters_.distributed;  // or shards that stay missing would hide the others
  for (std::uint32_t i = 0; i < services::search::kSongShards && wanted.size() < kShardLookupsMax; ++i) {
    const auto shard = static_cast<std::uint32_t>((first + i) % services::search::kSongShards);
    if (shards[shard]) wanted.push_back(placement::partition_of_shard(shard));
  }
  const auto known = parts_.directory.members().size();
  const auto until = step_deadline(deadline);
  const std::function<core::Task<bool>()> step = [this, &wanted, until]() -> core::Task<bool> {
    if (wanted.empty() || parts_.clock.now() >= until || parts_.knows_all_members()) co_return false;
    const auto partition = wanted.back();
    wanted.pop_back();
    co_await parts_.directory.renew(partition, until);
    co_return true;
  };
  co_await repair::in_lanes(step);
  co_return parts_.directory.members().size() > known;
}

core::Task<core::Result<services::search::LoadedHits>> ClusterSearch::load(
    const services::search::ShardQuery& query, const FanOut::Gathered& gathered, const ShardHits& hits,
    core::Deadline deadline) {
  KADENZA_CO_TRY(auto loaded, co_await parts_.index.load(query, hits, deadline));
  if (loaded.unknown_songs.empty()) co_return loaded;
  const auto fetched_by = step_deadline(deadline);
  for (std::size_t i = 1; i < gathered.answers.size(); ++i) {
    std::vector<core::SongId> ids;
    for (const auto& hit : gathered.answers[i].songs) {
      if (std::erase(loaded.unknown_songs, core::SongId{hit.id.bytes}) > 0) ids.push_back({hit.id.bytes});
    }
    // A row that does not come is unknown again below.
    (void)co_await parts_.catalogue.fetch(gathered.nodes[i], std::move(ids), fetched_by);
  }
  co_return co_await parts_.index.load(query, hits, deadline);
}

core::SearchState ClusterSearch::state() const {
  const auto status = parts_.index.status();
  return {.shards = services::search::kSongShards,
          .indexed = count_song_shards(parts_.index.indexed()),
          .assigned = count_song_shards(status.assigned),
          .building = status.building,
          .songs = status.indexed_songs,
          .bytes = status.bytes,
          .budget = parts_.budget,
          .local = counters_.local,
          .distributed = counters_.distributed,
          .partial = counters_.partial,
          .requests = counters_.requests,
          .hedged = counters_.hedged,
          .served = counters_.served};
}

}  // namespace kadenza::distributed::search
