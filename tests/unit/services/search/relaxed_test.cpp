// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "services/search/extra_words.hpp"
#include "services/search/posting_lists.hpp"
#include "services/search/respacing.hpp"
#include "unit/services/search/search_fixture.hpp"

namespace kadenza::services::search {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(Tiers, AreOrderedAndKeepTheReleasedScores) {
  EXPECT_EQ(std::ranges::adjacent_find(kTiers, std::less_equal{}, &Tier::rank), kTiers.end());
  std::uint64_t released = 10;
  for (const auto& tier : kTiers) {
    if (tier.relaxed()) continue;
    EXPECT_EQ(score(tier, {}), released << 48);
    --released;
  }
  EXPECT_EQ(released, 0);
}

TEST_F(SearchTest, AComposerRanksBelowDisplayedFieldsAndAboveTypos) {
  put({{.title = "On the album", .album = "Brack"},
       {.title = "Bracken"},
       {.title = "Composed", .composers = {"Ida Brack"}},
       {.title = "Black"}});
  EXPECT_THAT(songs("brack"), ElementsAre("On the album", "Bracken", "Composed", "Black"));
}

TEST_F(SearchTest, TheTypedSpellingRanksFirst) {
  const std::vector<std::pair<std::string, std::string>> pairs{
      {"Nightjar", "Night Jar"}, {"Tide Part 3", "Tide Pt. III"}, {"燈籠", "灯笼"}, {"The Gull", "Gull"}};
  for (const auto& [one, other] : pairs) {
    put({{.title = one}, {.title = other}});
    EXPECT_THAT(songs(one), ElementsAre(one, other));
    EXPECT_THAT(songs(other), ElementsAre(other, one));
  }
}

TEST_F(SearchTest, DropsAWordOnlyWhenNoSongHasThemAll) {
  put({{.title = "Amber", .artist = "Copper Finch", .album = "Amber"}, {.title = "Amber Road"}});
  EXPECT_THAT(songs("amber road"), ElementsAre("Amber Road"));
  EXPECT_THAT(albums("amber road"), IsEmpty());
  EXPECT_THAT(songs("amber polka"), ElementsAre("Amber", "Amber Road"));
  EXPECT_THAT(songs("polka a"), IsEmpty());
}

TEST_F(SearchTest, RelaxedQueriesFindAlbumsAndArtists) {
  put({{.title = "Amber", .artist = "Copper Finch", .album = "Синица"}});
  for (const auto* typed : {"the copper finch", "copperfinch", "cop fin", "copper finch band"})
    EXPECT_THAT(artists(typed), ElementsAre("Copper Finch")) << typed;
  reopen();
  EXPECT_THAT(albums("sinitsa"), ElementsAre("Синица"));
  const auto no_songs = index->search({.query = "cop fin", .songs = 0}).value();
  EXPECT_TRUE(no_songs.songs.empty());
  EXPECT_EQ(no_songs.artists.size(), 1);
}

TEST_F(SearchTest, HighlightsRelaxedMatches) {
  put({{.title = "봄바람이분다 Pt. IV", .artist = "Copper Finch", .album = "Синица 紅燈籠", .year = 1974}});
  EXPECT_THAT(marked("바람"), ElementsAre("바람"));
  EXPECT_THAT(marked("sinits"), ElementsAre("Синица"));
  EXPECT_THAT(marked("灯笼"), ElementsAre("燈籠"));
  EXPECT_THAT(marked("part 4"), ElementsAre("Pt", "IV"));
  EXPECT_THAT(marked("copperfinch 1974"), ElementsAre("Copper", "Finch"));
  EXPECT_THAT(marked("cop fin"), ElementsAre("Cop", "Fin"));
}

TEST(RelaxedLimits, AnIntersectionStopsAfterItsRejections) {
  Xapian::WritableDatabase database("", Xapian::DB_BACKEND_INMEMORY);
  for (int id = 1; id <= 100; ++id) {
    Xapian::Document entry;
    entry.add_boolean_term(id % 2 == 0 ? "even" : "odd");
    if (id == 100) entry.add_boolean_term("odd");
    database.add_document(entry);
  }
  KeptLists kept(PostingLists::kKeptDocumentsMax);
  PostingLists lists(database, kept);
  const auto first = [&](std::uint64_t rejections) {
    std::vector<StreamPtr> both;
    both.push_back(lists.open("even"));
    both.push_back(lists.open("odd"));
    return all_of(std::move(both), rejections)->seek(0);
  };
  EXPECT_EQ(first(60), 100);
  EXPECT_EQ(first(40), Stream::kEnd);
}

TEST(RelaxedLimits, RespacingsAndExtraWordsAreBounded) {
  Vocabulary vocabulary;
  vocabulary.add({{"la", 1}, {"lala", 1}, {"lalala", 1}});
  EXPECT_EQ(respacings(tokenize("lalalalalalala la la la la la la"), vocabulary.snapshot()).size(),
            kRespacingsMax);
  core::Song song;
  for (int i = 0; i < 200; ++i) song.tags.title += "봄바람이분다 ";
  EXPECT_EQ(extra_words(searched(song)).size(), kExtraWordsMax);
}

}  // namespace
}  // namespace kadenza::services::search
