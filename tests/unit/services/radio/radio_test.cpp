// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <cstdint>
#include <fstream>
#include <random>
#include <span>
#include <string>
#include <vector>

#include "services/radio/selection.hpp"
#include "unit/services/catalogue/catalogue_fixture.hpp"

namespace kadenza::services::radio {
namespace {

core::SoundVector sound_like(unsigned family, unsigned member) {
  std::mt19937 centre(family), noise(1000 + member);
  core::SoundVector vector(core::kSoundBytes);
  for (auto& value : vector) value = static_cast<std::uint8_t>(centre() % 150 + noise() % 100);
  return vector;
}

class Sounds : public ::testing::Test {
 protected:
  kadenza::testing::TemporaryFolder folder;
  library::SoundStore store{folder.path()};
};

TEST_F(Sounds, TheFirstValidVectorStays) {
  store.put({1, {1, 2, 3}});
  EXPECT_FALSE(store.find(1));
  store.put({1, {}});
  EXPECT_EQ(store.find(1), core::SoundVector());
  store.put({1, sound_like(1, 1)});
  EXPECT_TRUE(store.take_request());
  store.put({1, sound_like(2, 2)});
  store.put({1, {}});
  EXPECT_EQ(store.find(1), sound_like(1, 1));
  EXPECT_FALSE(store.take_request());
}

TEST_F(Sounds, ALogIsReadInPagesAndFromTheStartOnceItIsReplaced) {
  const kadenza::testing::TemporaryFolder elsewhere;
  std::ofstream(elsewhere.path() / "sound-1.db") << std::string(9000, 'x');
  library::SoundStore reader(elsewhere.path());
  const core::NodeId peer;
  for (unsigned i = 0; i < 1200; ++i) store.put({~core::SoundKey{i}, sound_like(0, i)});
  for (const auto rows : {1000U, 200U, 0U}) {
    const auto page = store.read(reader.cursor_of(peer));
    EXPECT_EQ(page.rows.size(), rows);
    ASSERT_TRUE(reader.put_from(peer, page));
  }
  EXPECT_EQ(reader.find(~core::SoundKey{1199}), sound_like(0, 1199));
  EXPECT_EQ(reader.read(store.end()).rows.size(), 1000U);
}

TEST_F(Sounds, TheIndexFollowsSongsAndVectors) {
  core::SongChanges changes{.last = 1};
  for (std::uint32_t i = 0; i < 60; ++i)
    changes.written.push_back(
        {3'000'000'000U + i, sample_song({.title = std::to_string(i), .artist = "Ana"})});
  const auto family_of = [&](const SongIndex::Hit& hit) {
    return std::ranges::find(changes.written, hit.id, [](const auto& one) { return one.song.id; })->slot % 3;
  };
  const SongIndex::Query query{.seeds = {changes.written[0].song.id}, .nearest = 20};
  SongIndex index;
  index.apply(changes);
  EXPECT_FALSE(index.update_sounds(store));
  EXPECT_TRUE(index.find(query).empty());
  for (const auto& [slot, song] : changes.written)
    store.put({core::sound_key(song), sound_like(slot % 3, slot)});
  EXPECT_TRUE(index.update_sounds(store));
  EXPECT_EQ(std::ranges::count(index.find(query), 0U, family_of), 20);

  const auto path = index.path(query.seeds[0], changes.written[1].song.id, 8, query.allows);
  ASSERT_EQ(path.size(), 9U);
  EXPECT_EQ(family_of(path.front()), 0U);
  EXPECT_TRUE(std::ranges::is_sorted(path, {}, family_of));

  index.apply({.emptied = {changes.written[3].slot}, .last = 2});
  index.update_sounds(store);
  EXPECT_EQ(std::ranges::count(index.find(query), 0U, family_of), 19);
}

TEST(RadioPicks, AnArtistFollowsItselfOnlyIfNoOrderAvoidsIt) {
  for (std::uint64_t salt = 0; salt < 50; ++salt) {
    std::vector<Candidate> candidates;
    for (const std::string artist : {"Björk", "Bjork", "BJÖRK", "The Bjork", "Ana", "Ben", "Eva"})
      candidates.push_back(
          {sample_song({.title = fmt::format("Tune {}", candidates.size()), .artist = artist}), {}});
    const auto songs = pick(candidates, {}, 10, salt);
    ASSERT_EQ(songs.size(), 7U);
    EXPECT_EQ(std::ranges::adjacent_find(songs, {}, artist_key), songs.end());
    candidates.resize(4);
    EXPECT_EQ(pick(candidates, {}, 10, salt).size(), 4U);
  }
}

TEST(RadioPicks, TakeOneVersionOfASongAndNoneOfOneJustHeard) {
  std::vector<Candidate> candidates;
  for (const auto* title :
       {"Tides", "Tides (Live in Oslo)", "Tides - 2011 Remaster", "Tides [Club Mix]", "Tides (Part 2)"})
    candidates.push_back({sample_song({.title = title, .artist = "Ana"}), {}});
  EXPECT_EQ(pick(candidates, {}, 10, 1).size(), 2U);
  EXPECT_EQ(pick(candidates, std::span(&candidates[1].song, 1), 10, 1), std::vector{candidates[4].song});
}

TEST(RadioPicks, AGenreDoesNotOutweighTheSound) {
  const auto rock = sample_song({.title = "Loud", .artist = "Ben", .genres = {"Rock"}});
  const auto plain = sample_song({.title = "Soft", .artist = "Eva"});
  const auto seeds = profile_of({sample_song({.title = "Seed", .artist = "Ana", .genres = {"rock"}})});
  const auto cost = [&](const core::Song& song, float apart) {
    return rate(song, {song.id, apart}, seeds, 0, {}).cost;
  };
  EXPECT_LT(cost(plain, 1), cost(rock, 1.5F));
  EXPECT_LT(cost(rock, 1), cost(plain, 1));
}

TEST(RadioPicks, SkippedGenresMatchSpellingsAndWholeWords) {
  const GenreList list({"Christmas", "rap", "Hip Hop", "Holiday"});
  for (const auto* genre : {"Christmas Jazz", "Navidad", "Gangsta Rap", "HipHop"})
    EXPECT_TRUE(list.matches(style_of({.genres = {genre}}))) << genre;
  EXPECT_TRUE(list.matches(style_of({.album = "A Quiet Christmas", .genres = {"Jazz"}})));
  EXPECT_FALSE(list.matches(style_of({.title = "Holiday", .genres = {"Trap"}})));
}

}  // namespace
}  // namespace kadenza::services::radio
