// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <chrono>

#include "core/amendments.hpp"
#include "core/attachments.hpp"
#include "core/date_added.hpp"
#include "core/identity.hpp"
#include "core/sha256.hpp"
#include "services/catalogue/expiry_page.hpp"
#include "services/catalogue/former_ids.hpp"
#include "services/catalogue/record_store.hpp"
#include "services/catalogue/regroup.hpp"
#include "services/catalogue/row_version.hpp"
#include "services/catalogue/shard_reader.hpp"
#include "services/formats/song_proto.hpp"
#include "unit/services/catalogue/catalogue_fixture.hpp"
#include "unit/services/catalogue/everything.hpp"

namespace kadenza::services {
namespace {

using Amendments = CatalogueTest;

core::Song with_amendment(const core::Song& song, std::string field, std::string value,
                          std::uint64_t stamp = 100'000) {
  const core::Amendment amendment{std::move(field), core::TrackPosition::of(core::as_stored(song).tags),
                                  stamp, std::move(value)};
  return core::amended(song, std::span(&amendment, 1));
}

/// A removal without an origin expires only audio that was stored before its stamp.
core::Song first_stored_at(core::Song song, std::int64_t stamp) {
  song.first_stored = core::WallTime(std::chrono::milliseconds(stamp));
  return song;
}

TEST_F(Amendments, GiveTheSameCatalogueInAnyOrder) {
  const auto songs = many_songs(40, 1);
  std::mt19937 random(2);
  auto versions = songs;
  const std::vector<std::pair<std::string, std::string>> edits{
      {"removed", "1"},        {"removed", ""},      {"artist", "The Band"}, {"artists", "Ana\nBen"},
      {"artist_sort", "Zeta"}, {"album", "Album 1"}, {"album", ""},          {"album_artist", "Artist 1"},
      {"genres", "Ska"},       {"unknown", "kept"}};
  for (int i = 0; i < 200; ++i) {
    const auto& [field, value] = edits[random() % edits.size()];
    versions.push_back(with_amendment(songs[random() % songs.size()], field, value, 100'000 + random() % 5));
  }
  for (int i = 0; i < 60; ++i) {
    const auto& song = songs[random() % songs.size()];
    versions.push_back(core::with_date_added(song, song.first_stored - std::chrono::days(1 + random() % 9)));
  }
  std::map<core::SongId, core::Song> merged;
  for (const auto& row : versions) {
    auto& known = merged.try_emplace(row.id, row).first->second;
    known = catalogue::merged_row(known, row);
  }
  for (const auto& [id, row] : merged) add({row});

  for (int attempt = 0; attempt < 2; ++attempt) {
    const kadenza::testing::TemporaryFolder other_folder;
    const auto other_database = catalogue::Database::open(other_folder.path()).value();
    catalogue::Catalogue other(*other_database);
    std::ranges::shuffle(versions, random);
    for (std::size_t at = 0; at < versions.size(); at += 10)
      ASSERT_TRUE(other.merge(std::span(versions).subspan(at, 10)));
    if (attempt == 1) {
      ASSERT_TRUE(other_database->write(
          [](catalogue::Transaction& transaction) { return catalogue::regroup(transaction.connection()); }));
    }
    EXPECT_EQ(everything(other), everything(rows));
    EXPECT_EQ(catalogue::ShardReader(*other_database).digests(), catalogue::ShardReader(*database).digests());
    for (const auto& [id, row] : merged) EXPECT_EQ(other.row(id), row);
  }
}

TEST_F(CatalogueTest, TheStableOrderDoesNotDependOnTheArrivalOfRows) {
  std::vector<core::Song> songs;
  songs.reserve(30);
  for (int i = 0; i < 30; ++i)
    songs.push_back(sample_song({.title = std::to_string(i), .artist = "A"}, i / 4));
  std::ranges::shuffle(songs, std::mt19937(1));
  for (const auto& song : songs) add({song});
  std::ranges::sort(songs, [](const core::Song& a, const core::Song& b) {
    return a.first_stored != b.first_stored ? a.first_stored < b.first_stored : a.id > b.id;
  });
  core::SongListRequest by_offset{.order = core::SongListRequest::Order::kStable};
  by_offset.page.limit = 1;
  auto by_cursor = by_offset;
  for (const auto& song : songs) {
    EXPECT_EQ(rows.songs(by_offset).value().items.at(0).id, song.id);
    ++by_offset.page.offset;
    const auto page = rows.songs(by_cursor).value();
    EXPECT_EQ(page.items.at(0).id, song.id);
    by_cursor.page.cursor = page.next;
  }
  EXPECT_EQ(by_cursor.page.cursor, "");
}

TEST_F(Amendments, ChangeTheVersionButNeitherShardNorPlace) {
  const auto songs = many_songs(20, 3);
  add(songs);
  const auto ids = [&] {
    std::vector<core::SongId> found;
    const auto page = rows.songs({.order = core::SongListRequest::Order::kStable}).value();
    found.reserve(page.items.size());
    for (const auto& song : page.items) found.push_back(song.id);
    return found;
  };
  const auto before = ids();
  const auto moved = with_amendment(songs[4], "album_artist", "Somebody Else");
  EXPECT_EQ(catalogue::shard_of(moved), catalogue::shard_of(songs[4]));
  EXPECT_NE(catalogue::version_of(moved), catalogue::version_of(songs[4]));
  ASSERT_TRUE(rows.merge(std::span(&moved, 1)));
  EXPECT_EQ(ids(), before);
}

TEST_F(Amendments, OfUsersOverrideRereadsAndSpareAnotherTrack) {
  const auto song = sample_song({.title = "Allegro", .artist = "Quartet", .track = 1});
  EXPECT_EQ(
      with_amendment(with_amendment(song, "year", "1790"), "year", "1999", core::kParserVersion).tags.year,
      1790);
  auto loser = song;
  loser.tags.track = 3;
  loser.first_stored += std::chrono::seconds(1);
  EXPECT_FALSE(catalogue::merged_row(song, with_amendment(loser, "removed", "1")).removed);
  loser.tags.track = 0;  // another file of the same track
  EXPECT_TRUE(catalogue::merged_row(song, with_amendment(loser, "removed", "1")).removed);
}

TEST_F(Amendments, QualifiedSongsKeepTheirIdsWithoutExtensions) {
  const core::Song song{.tags = {.title = "Allegro",
                                 .artist = "Quartet",
                                 .album = "Live",
                                 .title_qualifier = "track 3",
                                 .album_qualifier = "2008"}};
  const auto plain = formats::without_extensions(song);
  EXPECT_TRUE(formats::is_extended(song));
  EXPECT_FALSE(formats::is_extended(plain));
  EXPECT_EQ(core::song_id(plain.tags.title, plain.tags.artist, plain.tags.album), song.tags.song_id());
  EXPECT_EQ(plain.album_id(), song.album_id());
}

TEST_F(Amendments, PagesByOffsetEqualPagesByCursor) {
  add(many_songs(700, 4));
  using Order = core::SongListRequest::Order;
  for (const auto order : {Order::kNewest, Order::kTitle, Order::kRandom, Order::kStable}) {
    const auto first = rows.songs({.order = order, .page = {.limit = 500}}).value();
    const auto second =
        rows.songs({.order = order, .page = {.limit = 500, .cursor = first.next}}).value().items;
    for (const std::ptrdiff_t skip : {100, 110, 0}) {
      const auto page = rows.songs(
          {.order = order, .page = {.limit = 10, .offset = static_cast<std::uint64_t>(500 + skip)}});
      EXPECT_EQ(page.value().items, std::vector(second.begin() + skip, second.begin() + skip + 10));
    }
    EXPECT_TRUE(rows.songs({.order = order, .page = {.offset = 700}}).value().items.empty());
  }
  EXPECT_EQ(rows.albums({.page = {.limit = 1, .offset = 7}}).value().items.at(0),
            rows.albums({}).value().items.at(7));
  EXPECT_EQ(rows.artists({.limit = 1, .offset = 7}).value().items.at(0),
            rows.artists({}).value().items.at(7));
}

TEST_F(Amendments, LetAListGoOnAfterItsLastItemWasRemoved) {
  for (int i = 0; i < 8; ++i) {
    add({sample_song({.title = fmt::format("T{}", i), .artist = "A", .album = fmt::format("L{}", i)},
                     std::int64_t{5000} * i)});
  }
  const auto remove = [&](const core::Song& song) {
    ASSERT_TRUE(rows.merge(std::vector{with_amendment(song, "removed", "1")}));
  };
  for (const auto order : {core::SongListRequest::Order::kNewest, core::SongListRequest::Order::kTitle}) {
    const auto page = rows.songs({.order = order, .page = {.limit = 2}}).value();
    const core::SongListRequest rest{.order = order, .page = {.cursor = page.next}};
    const auto expected = rows.songs(rest).value().items;
    remove(page.items.back());
    EXPECT_EQ(rows.songs(rest).value().items, expected);
  }
  using Order = core::AlbumListRequest::Order;
  for (const auto order : {Order::kNewest, Order::kTitle, Order::kArtist}) {
    const auto page = rows.albums({.order = order, .page = {.limit = 2}}).value();
    const core::AlbumListRequest rest{.order = order, .page = {.cursor = page.next}};
    const auto expected = rows.albums(rest).value().items;
    remove(rows.album(page.items.back().id).value().songs.at(0));
    EXPECT_EQ(rows.albums(rest).value().items, expected);
  }
}

TEST_F(Amendments, CountRetentionInRunningTimeFromTheRemoval) {
  using std::chrono::days;
  const core::SongRecord record{.song = first_stored_at(many_songs(1, 6).front(), 90'000)};
  ASSERT_TRUE(database->write([&](catalogue::Transaction& transaction) -> core::Result<void> {
    KADENZA_TRY_VOID(catalogue::RecordStore(*database).put_if_absent(transaction, record));
    return {};
  }));
  auto row = record.song;
  const auto due_after = [&](const std::string& field, const std::string& value, std::uint64_t stamp,
                             days elapsed) {
    row = with_amendment(row, field, value, stamp);
    EXPECT_TRUE(rows.merge(std::span(&row, 1)));
    return rows.age_removals(elapsed, days(30)).value().size();
  };
  EXPECT_EQ(due_after("removed", "1", 80'000, days(40)), 0U);  // of earlier audio
  EXPECT_EQ(due_after("removed", "1", 100'000, days(29)), 0U);
  EXPECT_EQ(due_after("year", "1999", 100'001, days(1)), 1U);
  EXPECT_EQ(due_after("removed", "", 100'002, days(40)), 0U);
  EXPECT_EQ(due_after("removed", "1", 100'003, days(1)), 0U);
  EXPECT_EQ(due_after("expired", "100000", 100'004, days(1)), 0U);
  EXPECT_EQ(due_after("expired", "100003", 100'005, days(0)), 1U);
}

TEST_F(Amendments, ListDueRowsInPagesThatSkipNone) {
  using std::chrono::days;
  std::vector<core::Song> removed;
  for (std::size_t i = 0; i < catalogue::kExpiryPageRows + 5; ++i) {
    const auto song = first_stored_at(sample_song({.title = std::to_string(i), .artist = "Ana"}), 90'000);
    removed.push_back(with_amendment(song, "removed", "1", 100'000));
  }
  ASSERT_TRUE(rows.merge(removed));
  const auto first = rows.age_removals(days(32), days(30)).value();
  ASSERT_EQ(first.size(), catalogue::kExpiryPageRows);
  const auto rest = rows.age_removals(days(0), days(30)).value();
  ASSERT_EQ(rest.size(), 5U);
  EXPECT_TRUE(first.back().id < rest.front().id);
  EXPECT_TRUE(rows.age_removals(days(0), days(30)).value() == first);
}

TEST_F(Amendments, RetainAnAttachmentFromItsLastUse) {
  using std::chrono::days;
  auto songs = many_songs(2, 7);
  songs[1] = first_stored_at(songs[1], 90'000);
  const auto cover = core::sha256("a cover");
  core::SongRecord record{.song = sample_song({.title = "attachment", .artist = cover.text()})};
  record.song.id = core::attachment_id(cover);
  record.song.attachment = true;
  ASSERT_TRUE(database->write([&](catalogue::Transaction& transaction) -> core::Result<void> {
    KADENZA_TRY_VOID(catalogue::RecordStore(*database).put_if_absent(transaction, record));
    return {};
  }));
  const auto due_after = [&](const core::Song& row, days elapsed) {
    EXPECT_TRUE(rows.merge(std::span(&row, 1)));
    return rows.age_removals(elapsed, days(30)).value().size();
  };
  EXPECT_EQ(due_after(with_amendment(songs[0], "cover", cover.text()), days(0)), 0U);
  EXPECT_EQ(due_after(record.song, days(40)), 0U);
  EXPECT_EQ(due_after(with_amendment(songs[1], "cover", cover.text()), days(40)), 0U);
  EXPECT_EQ(due_after(with_amendment(songs[0], "cover", "", 100'001), days(40)), 0U);
  EXPECT_EQ(due_after(with_amendment(songs[1], "removed", "1"), days(30)), 0U);
  // A day later the song is due even without a record here. It still uses its cover.
  EXPECT_EQ(due_after(songs[1], days(1)), 1U);
  EXPECT_EQ(due_after(with_amendment(songs[1], "expired", "100000"), days(29)), 0U);
  EXPECT_EQ(due_after(songs[0], days(1)), 1U);
  record.song.stamp = 5;  // stored again for another song
  EXPECT_EQ(due_after(record.song, days(29)), 0U);
}

TEST_F(Amendments, FromAWrongClockAffectNeitherOtherFieldsNorDates) {
  const core::WallTime now{std::chrono::days(20'000)};
  const auto ms = static_cast<std::uint64_t>(now.time_since_epoch().count());
  const auto future = ms + 1'728'000'000;
  const auto song = with_amendment(many_songs(1, 8).front(), "removed", "", future);
  EXPECT_EQ(core::next_amendment(song, "year", "1999", now).stamp, ms);
  const auto removal = core::next_amendment(song, "removed", std::to_string(ms), now);
  EXPECT_GT(removal.stamp, future);
  EXPECT_EQ(core::amended(song, std::span(&removal, 1)).removed, now);
}

TEST_F(Amendments, TellRecordingsApartByReleaseOrLengthButNotFromTheirReplacements) {
  const auto song = sample_song({.title = "Intro", .artist = "Band", .album = "Live", .track = 1});
  auto other = song;
  other.audio = core::sha256("another file");
  other.first_stored += std::chrono::seconds(1);
  other.properties.duration += core::kDurationTolerance;
  EXPECT_FALSE(core::are_distinct_recordings(song, other));
  other.properties.duration += std::chrono::seconds(1);
  EXPECT_TRUE(core::are_distinct_recordings(song, other));
  other.first_stored = song.first_stored;
  EXPECT_FALSE(core::are_distinct_recordings(song, other));
  other.tags.musicbrainz_release = "another release";
  EXPECT_TRUE(core::are_distinct_recordings(song, other));

  auto removal = core::next_amendment(other, "removed", "1", other.first_stored);
  removal.origin = core::Origin::of(other);
  add({core::amended(song, std::span(&removal, 1))});
  const auto stored = rows.song(song.id).value();
  EXPECT_EQ(core::amendments_of(stored).front(), removal);
}

TEST_F(Amendments, ResolveTheLatestFormerIdsOnANodeThatNeverSawThem) {
  auto song = sample_song({.title = "T", .artist = "A", .album = "B"});
  std::vector<core::Song> versions;
  for (std::uint64_t i = 0; i < 40; ++i) {
    song = with_amendment(song, "album", fmt::format("Album {}", i), 100'000 + i);
    song = with_amendment(song, "artist", fmt::format("Artist {}", i), 100'000 + i);
    const auto ids =
        catalogue::former_ids_amendment(song, song.tags, core::WallTime(std::chrono::days(i + 1)));
    ASSERT_TRUE(ids);
    song = core::amended(song, std::span(&*ids, 1));
    versions.push_back(song);
  }
  EXPECT_EQ(catalogue::former_ids(song).size(), 32U);
  add({song});
  for (const auto& version : std::span(versions).last(32)) {
    EXPECT_EQ(rows.album(*version.album_id()).value().album.id, song.album_id());
    EXPECT_EQ(rows.artist(version.artist_id()).value().artist.id, song.artist_id());
  }
}

TEST_F(Amendments, HideASongFromLookups) {
  const auto songs = many_songs(2, 5);
  add({songs[0], with_amendment(songs[1], "removed", "1")});
  const auto found =
      rows.lookup({.songs = {songs[1].id, songs[0].id, core::SongId()}, .artists = {songs[0].artist_id()}})
          .value();
  EXPECT_EQ(found.songs, (std::vector<std::optional<core::Song>>{std::nullopt, songs[0], std::nullopt}));
  EXPECT_TRUE(found.artists.at(0));
}

}  // namespace
}  // namespace kadenza::services
