// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/date_added.hpp"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "services/catalogue/connection.hpp"
#include "services/catalogue/row_version.hpp"
#include "unit/services/catalogue/catalogue_fixture.hpp"
#include "unit/services/catalogue/everything.hpp"

namespace kadenza::services {
namespace {

core::WallTime start_of(int year) {
  return std::chrono::sys_days(std::chrono::year(year) / 1 / 1);
}

class DatesAdded : public CatalogueTest {
 protected:
  /// Stored in the order of their titles. A and B are one album, C and D others; E and F have none.
  DatesAdded() {
    for (const auto& [title, album] :
         {std::pair("A", "X"), {"B", "X"}, {"C", "Y"}, {"D", "Z"}, {"E", ""}, {"F", ""}}) {
      songs.push_back(sample_song({.title = title, .artist = "Ana", .album = album, .genres = {"Ska"}},
                                  std::ssize(songs) * 1000));
    }
    add(songs);
  }
  void date_all_but_the_first() {
    const std::vector dated{
        core::with_date_added(songs[1], start_of(2001)), core::with_date_added(songs[2], start_of(2005)),
        core::with_date_added(songs[3], start_of(2003)), core::with_date_added(songs[4], start_of(2004)),
        core::with_date_added(songs[5], start_of(2002))};
    ASSERT_TRUE(rows.merge(dated));
  }
  /// Read one at a time, so that every cursor is used.
  template <class Request, class List>
  static std::string titles(Request request, const List& list) {
    std::string text;
    request.page.limit = 1;
    do {
      const auto page = list(request).value();
      for (const auto& item : page.items) text += title_of(item);
      request.page.cursor = page.next;
    } while (!request.page.cursor.empty());
    return text;
  }
  static std::string title_of(const core::Song& song) { return song.tags.title; }
  static std::string title_of(const core::Album& album) { return album.title; }
  void expect_imported_order(const catalogue::Catalogue& catalogue) const {
    const auto of_songs = [&](const auto& request) { return catalogue.songs(request); };
    const auto of_albums = [&](const auto& request) { return catalogue.albums(request); };
    EXPECT_EQ(titles(core::SongListRequest{}, of_songs), "ACEDFB");
    EXPECT_EQ(titles(core::SongListRequest{.genre = "Ska"}, of_songs), "ACEDFB");
    EXPECT_EQ(titles(core::SongListRequest{.artist = songs[0].artist_id()}, of_songs), "ACEDFB");
    EXPECT_EQ(titles(core::SongListRequest{.without_album = true}, of_songs), "EF");
    EXPECT_EQ(titles(core::AlbumListRequest{}, of_albums), "XYZ");
    EXPECT_EQ(titles(core::AlbumListRequest{.genre = "Ska"}, of_albums), "XYZ");
    EXPECT_EQ(catalogue.album(*songs[2].album_id())->album.newest, start_of(2005));
  }

  std::vector<core::Song> songs;
};

TEST_F(DatesAdded, OrderEveryListOfRecentlyAdded) {
  const auto change = rows.last_change().value();
  date_all_but_the_first();
  expect_imported_order(rows);
  EXPECT_EQ(rows.song(songs[1].id)->first_stored, songs[1].first_stored);
  EXPECT_EQ(rows.changes(change, 100)->songs.size(), 5U);  // what other nodes follow
}

TEST_F(DatesAdded, TheEarliestWinsInAnyOrder) {
  const auto early = core::with_date_added(songs[0], start_of(2001));
  const auto late = core::with_date_added(songs[0], start_of(2002));
  EXPECT_EQ(catalogue::merged_row(early, late), early);
  EXPECT_EQ(catalogue::merged_row(late, early), early);
  EXPECT_EQ(core::date_added(early), start_of(2001));
  EXPECT_EQ(core::with_date_added(early, start_of(2002)), early);
}

TEST_F(DatesAdded, ImplausibleDatesAreIgnored) {
  for (const int year : {1904, 1970, 2040})
    EXPECT_EQ(core::with_date_added(songs[0], start_of(year)), songs[0]);
}

TEST_F(DatesAdded, TheMigrationFindsThoseThatAnOlderVersionKept) {
  date_all_but_the_first();
  const auto before = everything(rows);
  const auto change = rows.last_change().value();
  database.reset();
  catalogue::Connection(folder.path() / "library.db", catalogue::Connection::Mode::kReadWrite, 1024)
      .raw()
      .exec(kUndoDatesAdded);
  database = catalogue::Database::open(folder.path()).value();
  const catalogue::Catalogue migrated(*database);
  expect_imported_order(migrated);
  EXPECT_EQ(everything(migrated), before);
  EXPECT_EQ(migrated.last_change().value(), change);  // search need not index again
}

}  // namespace
}  // namespace kadenza::services
