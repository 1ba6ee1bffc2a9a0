// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <random>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "services/catalogue/cursor.hpp"
#include "services/search/paging.hpp"
#include "services/search/scoring.hpp"
#include "services/search/song_order.hpp"
#include "unit/services/search/search_fixture.hpp"

namespace kadenza::services::search {
namespace {

ShardSet shards_between(std::size_t first, std::size_t end) {
  ShardSet shards;
  for (auto shard = first; shard < end; ++shard) shards.set(shard);
  return shards.set(kNamesShard);
}

class Shards : public SearchTest {
 protected:
  /// A burst of uploads, several in each millisecond, whose rows arrive in random order.
  void add_burst(int count) {
    for (int i = 0; i < count; ++i) {
      burst.push_back(
          sample_song({.title = fmt::format("Burst {}", i), .artist = "Quartet", .album = "Live"}, i / 4));
    }
    std::ranges::shuffle(burst, std::mt19937(1));
    add(burst);
    std::ranges::sort(burst, [](const core::Song& a, const core::Song& b) {
      return a.first_stored != b.first_stored ? a.first_stored > b.first_stored : a.id < b.id;
    });
  }
  void open_partial() {
    index.reset();
    index = SearchIndex::open(index_folder(), rows, {.batch_songs = 40, .budget = 0}).value();
  }
  void reshard(const ShardSet& shards) {
    index->assign(shards);
    ASSERT_TRUE(index->flush());
  }
  std::vector<core::SongId> burst_in(const ShardSet& shards) const {
    std::vector<core::SongId> ids;
    for (const auto& song : burst) {
      if (shards[song.id.bytes[0]]) ids.push_back(song.id);
    }
    return ids;
  }
  std::vector<core::SongId> found_in(const ShardSet& shards) const {
    std::vector<core::SongId> ids;
    ShardQuery query{.text = "burst", .shards = shards, .songs = 7};
    do {
      const auto hits = index->find(query).value();
      for (const auto& hit : hits.songs) ids.push_back({hit.id.bytes});
      query.after = hits.next;
    } while (query.after);
    return ids;
  }

  std::vector<core::Song> burst;
};

TEST_F(Shards, PagesFollowTimeAndIdInWhateverOrderRowsArrived) {
  add_burst(200);
  ASSERT_TRUE(index->flush());
  EXPECT_EQ(found_in(all_shards()), burst_in(all_shards()));
  EXPECT_EQ(found_in(shards_between(30, 90)), burst_in(shards_between(30, 90)));
}

TEST_F(Shards, SongsWithOneTimeAndIdPrefixArePagedOnce) {
  for (std::uint8_t i = 0; i < 20; ++i) {
    burst.push_back(sample_song({.title = fmt::format("Burst {}", i), .artist = "Quartet"}, 5));
    burst.back().id = {{1, 2, 3, i}};
  }
  add({burst.rbegin(), burst.rend()});
  ASSERT_TRUE(index->flush());
  EXPECT_EQ(found_in(all_shards()), burst_in(all_shards()));
}

TEST_F(Shards, ACursorOfEarlierReleasesIsAccepted) {
  add_burst(30);
  ASSERT_TRUE(index->flush());
  const auto cursor =
      catalogue::Cursor{.value = score(kTiers[1], burst[9].first_stored), .id = burst[9].id.bytes};
  const auto page = index->search({.query = "burst", .songs = 1, .cursor = cursor.text("search burst")});
  EXPECT_EQ(page.value().songs.at(0).item.id, burst[10].id);
}

TEST_F(Shards, AnIndexGainsAndDropsShardsAndShrinks) {
  add_burst(600);
  ASSERT_TRUE(index->flush());
  const auto whole_bytes = index->status().bytes;
  reshard(shards_between(0, 32));
  EXPECT_EQ(found_in(all_shards()), burst_in(shards_between(0, 32)));
  EXPECT_LT(index->status().bytes, whole_bytes);
  EXPECT_EQ(index->status().indexed_songs, burst_in(shards_between(0, 32)).size());
  EXPECT_TRUE(search("burst").partial);
  EXPECT_EQ(artists("quartet"), std::vector<std::string>{"Quartet"});

  open_partial();
  EXPECT_EQ(index->indexed(), shards_between(0, 32));
  reshard(shards_between(16, 200));
  EXPECT_EQ(found_in(all_shards()), burst_in(shards_between(16, 200)));

  reopen();
  ASSERT_TRUE(index->flush());
  EXPECT_EQ(found_in(all_shards()), burst_in(all_shards()));
  EXPECT_FALSE(search("burst").partial);
}

TEST_F(Shards, AnIndexOnAnotherDiskStaysThere) {
  const kadenza::testing::TemporaryFolder disk;
  index.reset();
  std::filesystem::remove_all(index_folder());
  std::filesystem::create_directory_symlink(disk.path(), index_folder());
  reopen();
  add_burst(600);
  ASSERT_TRUE(index->flush());
  const auto whole_bytes = index->status().bytes;
  reshard(shards_between(0, 32));
  EXPECT_LT(index->status().bytes, whole_bytes);
  EXPECT_TRUE(std::filesystem::is_symlink(index_folder()));
  open_partial();
  EXPECT_EQ(found_in(all_shards()), burst_in(shards_between(0, 32)));
}

TEST_F(Shards, AHalfBuiltShardIsNotClaimedEvenAfterARestart) {
  add_burst(300);
  open_partial();
  reshard(shards_between(0, 64));
  index->assign(shards_between(32, 256));
  ASSERT_TRUE(index->update());
  const ShardQuery everything{.text = "burst", .shards = all_shards(), .songs = 1};
  EXPECT_EQ(index->find(everything).value().searched, shards_between(32, 64));
  open_partial();
  EXPECT_EQ(index->find(everything).value().searched, shards_between(32, 64));
  reshard(shards_between(0, 40));
  EXPECT_EQ(found_in(all_shards()), burst_in(shards_between(0, 40)));
}

TEST_F(Shards, NewSongsOfOtherShardsAreNotIndexed) {
  open_partial();
  reshard(shards_between(0, 128));
  add_burst(100);
  ASSERT_TRUE(index->flush());
  EXPECT_EQ(found_in(all_shards()), burst_in(shards_between(0, 128)));
}

TEST_F(Shards, HitsOfAnotherIndexAreCheckedAgainstTheRows) {
  put({{.title = "Night Jar", .artist = "A"}, {.title = "Other", .artist = "B"}});
  const ShardQuery query{.text = "nightjar", .shards = all_shards(), .songs = 5};
  auto hits = index->find(query).value();
  ASSERT_EQ(hits.songs.size(), 1U);
  const auto score = hits.songs.front().score;
  hits.songs.push_back({score, core::Digest{search("other").songs.at(0).item.id.bytes}});
  hits.songs.push_back({score, core::Digest{{7}}});
  reshard({});  // it no longer knows the words "night" and "jar"

  const auto loaded = index->load(query, hits).value();
  ASSERT_EQ(loaded.results.songs.size(), 1U);
  EXPECT_EQ(loaded.results.songs.front().item.tags.title, "Night Jar");
  EXPECT_FALSE(loaded.results.songs.front().highlights.empty());
  EXPECT_EQ(loaded.unknown_songs, std::vector{core::SongId{{7}}});
}

TEST_F(Shards, QueriesOfOtherNodesHaveTheLimitsOfASearch) {
  for (const auto& query : {ShardQuery{.text = std::string(257, 'a')}, ShardQuery{.pass = kPasses},
                            ShardQuery{.songs = 501}, ShardQuery{.after = Hit{}}})
    EXPECT_EQ(index->find(query).error().code, core::Errc::kInvalidArgument);
}

TEST(SongOrder, SkipsToTheLastSongWhoseKeyIsInRange) {
  for (const bool shuffled : {false, true}) {
    catalogue::Changes changes;
    for (int i = 0; i < 300; ++i) changes.songs.emplace_back().newest = at_ms(i);
    if (shuffled) std::ranges::shuffle(changes.songs, std::mt19937(1));
    catalogue::Position position = 0;
    for (auto& row : changes.songs) row.position = ++position;
    const auto order = SongOrder().with(changes);

    for (int oldest = 0; oldest < 320; oldest += 9) {
      const auto least = SongOrder::key_of(at_ms(oldest), core::SongId{});
      const auto greatest = SongOrder::key_of(at_ms(oldest + 3), core::SongId{});
      std::size_t expected = 0;
      for (std::size_t end = 1; end <= order.size(); ++end) {
        if (order.key(end - 1) >= least && order.key(end - 1) <= greatest) expected = end;
        ASSERT_EQ(order.end_of(least, greatest, end), expected) << oldest << " " << end;
      }
      EXPECT_EQ(expected > 0, oldest < 300);
    }
  }
}

TEST(ShardBudget, HoldsWholeShardsOfTheLibrary) {
  EXPECT_EQ(shards_within(0, 0), 0U);
  EXPECT_EQ(shards_within(1'000'000'000, 1'000'000), kSongShards);
  EXPECT_EQ(shards_within(350'000'000, 1'000'000), kSongShards / 2);
}

}  // namespace
}  // namespace kadenza::services::search
