// SPDX-License-Identifier: AGPL-3.0-or-later
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <vector>

#include <gtest/gtest.h>

#include "distributed/search/hit_messages.hpp"
#include "distributed/search/merge.hpp"
#include "distributed/search/shard_keeper.hpp"
#include "distributed/search/shard_map.hpp"

namespace kadenza::distributed::search {
namespace {

using services::search::Hit;
using services::search::ShardHits;

ShardSet set_of(std::initializer_list<std::size_t> shards) {
  ShardSet set;
  for (const auto shard : shards) set.set(shard);
  return set;
}

Hit hit(std::uint8_t score) {
  return {score, core::Digest{{score}}};
}

std::vector<std::uint64_t> scores(const ShardHits& hits) {
  std::vector<std::uint64_t> all;
  all.reserve(hits.songs.size());
  for (const auto& one : hits.songs) all.push_back(one.score);
  return all;
}

TEST(CoverShards, AsksFewNodesAndBelievesWhatTheySaidOverPlacement) {
  std::vector<ShardNode> nodes{{.placed = set_of({1})}, {.placed = set_of({1, 2})}, {.placed = set_of({3})}};
  EXPECT_EQ(cover_shards(nodes, set_of({1, 2, 3})).size(), 2U);
  nodes[0].indexed = services::search::all_shards();
  const auto requests = cover_shards(nodes, set_of({1, 2, 3}));
  ASSERT_EQ(requests.size(), 1U);
  EXPECT_EQ(requests[0].node, 0U);
}

TEST(CoverShards, TriesFallbackThenBuildingThenSilentNodesOnceEach) {
  const auto shard = set_of({1});
  std::vector<ShardNode> nodes{
      {.silent = true, .placed = shard}, {.placed = shard, .indexed = ShardSet()}, {.fallback = shard}, {}};
  for (const std::size_t expected : {2U, 1U, 0U}) {
    EXPECT_EQ(cover_shards(nodes, shard).at(0).node, expected);
    nodes[expected].asked = shard;
  }
  EXPECT_TRUE(cover_shards(nodes, shard).empty());
}

TEST(MergeHits, TakesTheBestOnceAndContinuesAfterTheLastShown) {
  const std::vector<ShardHits> answers{{.songs = {hit(9), hit(5)}}, {.songs = {hit(9), hit(7), hit(3)}}};
  const auto page = merge_hits(answers, 3);
  EXPECT_EQ(scores(page), (std::vector<std::uint64_t>{9, 7, 5}));
  EXPECT_EQ(page.next.value().score, 5U);
  EXPECT_FALSE(merge_hits(answers, 4).next);
}

TEST(MergeHits, EndsWhereTheShortestUnfinishedAnswerEnds) {
  const std::vector<ShardHits> answers{{.songs = {hit(9)}, .next = hit(6)}, {.songs = {hit(7), hit(3)}}};
  const auto page = merge_hits(answers, 10);
  EXPECT_EQ(scores(page), (std::vector<std::uint64_t>{9, 7}));
  EXPECT_EQ(page.next.value().score, 6U);
}

TEST(ShardsToIndex, PlacedOnesComeWhateverTheBudgetAndThenTheNextInRank) {
  ShardMap::View view;
  view.own_ranks.fill(9);
  view.own_ranks[200] = 2;
  view.own_ranks[100] = 3;
  EXPECT_EQ(shards_to_index(view, 3, 0), set_of({200, services::search::kNamesShard}));
  EXPECT_EQ(shards_to_index(view, 3, 2), set_of({100, 200, services::search::kNamesShard}));
}

TEST(HitMessages, KeepShardsAndRefuseMalformedIds) {
  EXPECT_EQ(unpack_shards(pack_shards(set_of({0, 7, 255, 256}))), set_of({0, 7, 255, 256}));
  v1::FindHitsReply reply;
  reply.add_songs()->set_id("short");
  EXPECT_FALSE(hits_from(reply));
}

}  // namespace
}  // namespace kadenza::distributed::search
