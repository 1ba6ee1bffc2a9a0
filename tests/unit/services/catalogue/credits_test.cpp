// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <random>

#include <gtest/gtest.h>

#include "core/amendments.hpp"
#include "core/attachments.hpp"
#include "services/catalogue/connection.hpp"
#include "unit/services/catalogue/catalogue_fixture.hpp"
#include "unit/services/catalogue/everything.hpp"

namespace kadenza::services::catalogue {
namespace {

using Titles = std::vector<std::string>;

class Credits : public CatalogueTest {
 protected:
  static core::Song edited(const core::Song& song, std::string_view field, std::string value,
                           std::int64_t ms = 0) {
    const std::vector amendments{core::next_amendment(song, field, std::move(value), at_ms(ms))};
    return core::amended(song, amendments);
  }
  static core::Song duet(std::string title, std::int64_t ms = 0) {
    return sample_song({.title = std::move(title),
                        .artist = "Ida & Max",
                        .album = "Pair",
                        .album_artist = "Ida & Max",
                        .artists = {"Ida", "Max"},
                        .album_artists = {"Ida", "Max"}},
                       ms);
  }
  static Titles titles(const std::vector<core::Album>& albums) {
    Titles found;
    for (const auto& album : albums) found.push_back(album.title);
    return found;
  }
  void merge(const core::Song& song) { ASSERT_TRUE(rows.merge(std::vector{song})); }
  core::ArtistDetail artist(std::string_view name) { return rows.artist(core::artist_id(name)).value(); }
};

TEST_F(Credits, AnAlbumIsListedUnderEachOfItsArtists) {
  add({duet("One"), duet("Two", 1)});
  EXPECT_EQ(rows.totals()->artists, 2);
  for (const auto* name : {"Ida", "Max"}) {
    EXPECT_EQ(titles(artist(name).albums), Titles{"Pair"});
    EXPECT_EQ(artist(name).artist.album_count, 1);
    EXPECT_TRUE(artist(name).appears_on.empty());
  }
}

TEST_F(Credits, AnAlbumKeepsItsIdWhenItsArtistsBecomeKnown) {
  auto song = duet("One");
  song.tags.album_artists.clear();
  add({song});
  merge(edited(song, "album_artists", "Ida\nMax"));
  const auto album = rows.album(*song.album_id())->album;
  EXPECT_EQ(album.id, song.album_id());
  EXPECT_EQ(album.artist_id, core::artist_id("Ida"));
  EXPECT_EQ(artist("Ida & Max").artist.name, "Ida");
  EXPECT_EQ(artist("Max").artist.album_count, 1);
  EXPECT_EQ(rows.totals()->artists, 2);
}

TEST_F(Credits, ARenameOnAnOlderNodeDropsTheAlbumArtists) {
  add({edited(duet("One"), "album_artist", "The Trio")});
  EXPECT_EQ(titles(artist("The Trio").albums), Titles{"Pair"});
  EXPECT_EQ(titles(artist("Max").appears_on), Titles{"Pair"});
}

TEST_F(Credits, TheOriginalDateOrdersAnArtistsAlbums) {
  add({sample_song(
           {.title = "A", .artist = "Ida", .album = "Debut", .year = 2015, .original_date = "1980-03"}),
       sample_song(
           {.title = "B", .artist = "Ida", .album = "Second", .year = 2001, .original_date = "1980-11-02"}),
       sample_song({.title = "C", .artist = "Ida", .album = "Late", .year = 1999})});
  EXPECT_EQ(titles(artist("Ida").albums), (Titles{"Late", "Second", "Debut"}));
}

TEST_F(Credits, TheLatestPictureIsShownAndStaysInUse) {
  const auto early = core::sha256("early"), late = core::sha256("late");
  const auto second = edited(duet("Two"), core::kArtistPictureField, late.text(), 2);
  add({second, edited(duet("One"), core::kArtistPictureField, early.text(), 1)});
  EXPECT_EQ(artist("Ida").artist.picture, late);
  EXPECT_EQ(artist("Max").artist.picture, std::nullopt);
  EXPECT_TRUE(core::attachments_of(second).contains(core::attachment_id(late)));
  merge(edited(second, core::kRemovedField, "1"));
  EXPECT_EQ(artist("Ida").artist.picture, early);
}

TEST_F(Credits, EveryOrderOfAlbumsCanBeFilteredByWhoAddedThem) {
  std::vector<core::Song> songs;
  for (int i = 0; i < 30; ++i) {
    auto& song =
        songs.emplace_back(sample_song({.title = "T", .artist = "A", .album = fmt::format("{:02}", i)}, i));
    song.owner = std::array{"eva", "bo", ""}[static_cast<std::size_t>(i % 3)];
  }
  add(songs);
  EXPECT_EQ(rows.totals()->contributors, (Titles{"bo", "eva"}));
  using enum core::AlbumListRequest::Order;
  for (const auto order : {kNewest, kRandom, kTitle, kArtist, kYear}) {
    auto found = titles(all_pages(
        [&](const auto& page) { return rows.albums({.order = order, .page = page, .added_by = "bo"}); }));
    std::ranges::sort(found);
    EXPECT_EQ(found, (Titles{"01", "04", "07", "10", "13", "16", "19", "22", "25", "28"}));
  }
}

TEST_F(Credits, TheOrderOfChangesDoesNotMatter) {
  std::vector<core::Song> history;
  for (int i = 0; i < 8; ++i) {
    auto song = duet(std::to_string(i), std::int64_t{3000} * i);
    song.owner = i % 2 == 0 ? "eva" : "bo";
    song.tags.original_date = std::to_string(1990 - i);
    if (i % 2 == 0) song.tags.album_artists.clear();
    history.push_back(song);
    history.push_back(edited(song, "album_artists", i == 3 ? "Max\nUlf" : "Ida\nMax"));
    history.push_back(edited(song, core::kArtistPictureField, core::sha256(song.tags.title).text(), i));
    if (i % 3 == 0) history.push_back(edited(song, core::kRemovedField, "1"));
  }
  ASSERT_TRUE(rows.merge(history));
  for (std::uint32_t seed = 0; seed < 3; ++seed) {
    const kadenza::testing::TemporaryFolder other_folder;
    const auto other_database = Database::open(other_folder.path()).value();
    Catalogue other(*other_database);
    std::ranges::shuffle(history, std::mt19937(seed));
    for (const auto& row : history) ASSERT_TRUE(other.merge(std::vector{row}));
    EXPECT_EQ(everything(other), everything(rows));
  }
}

TEST_F(Credits, TheMigrationKeepsIdsDigestsAndTheAgeOfRemovals) {
  auto typed = sample_song({.title = "A", .artist = "Jo-Ann's", .album = "One"});
  typed.owner = "eva";
  const auto tagged = sample_song({.title = "B", .artist = "Jo\u2010Ann’s", .album = "Two"}, 1);
  add({typed, tagged, duet("C", 2), edited(duet("D", 3), core::kRemovedField, "1", 4)});
  const auto before = everything(rows);
  const auto digests = ShardReader(*database).digests().value();
  database.reset();
  const auto file = folder.path() / "library.db";
  {
    Connection old(file, Connection::Mode::kReadWrite, 1024);
    old.raw().exec(kUndoDatesAdded);
    old.raw().exec(kUndoCredits);
    old.raw().exec("DELETE FROM song_keys; UPDATE hidden_songs SET since = -5");
  }
  database = Database::open(folder.path()).value();
  const Catalogue migrated(*database);
  EXPECT_EQ(everything(migrated), before);
  EXPECT_EQ(ShardReader(*database).digests().value(), digests);
  EXPECT_EQ(migrated.artist(core::unfolded_artist_id("Jo\u2010Ann's"))->artist.album_count, 2);
  EXPECT_TRUE(migrated.album(core::unfolded_album_id("Jo\u2010Ann's", "Two")));
  database.reset();
  Connection current(file, Connection::Mode::kReadWrite, 1024);
  EXPECT_EQ(current.raw().execAndGet("SELECT since FROM hidden_songs").getInt(), -5);
}

}  // namespace
}  // namespace kadenza::services::catalogue
