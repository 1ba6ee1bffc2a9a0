// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/merge.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/date_added.hpp"
#include "core/identity.hpp"
#include "core/system_timers.hpp"
#include "rules/importing/own_formats.hpp"
#include "rules/importing/reader.hpp"
#include "services/listeners/local_store.hpp"
#include "services/listeners/stored_listeners.hpp"
#include "support/local_library.hpp"
#include "support/tones.hpp"

namespace kadenza::rules::importing {
namespace {

using namespace std::chrono_literals;
using services::listeners::StoredListeners;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

constexpr core::WallTime kLongAgo{std::chrono::sys_days(2020y / 2 / 2)};

/// One user's data in another program.
struct Export {
  Source source = Source::kNavidrome;
  std::vector<Entry> entries = {};
  std::vector<SavedPlaylist> playlists = {};
  std::vector<SavedBookmark> bookmarks = {};
  std::vector<core::RadioStation> stations = {};
};

/// On a real library, because dates added need its editor and stars of albums its lists.
class ImportMerge : public testing::LocalLibraryTest<core::SystemClock> {
 protected:
  /// Without the zeros.
  using Counts = std::map<std::string, std::size_t>;
  using Lists = std::multimap<std::string, std::vector<std::string>>;
  struct Options {
    bool dry_run = false, restore = false;
    Choices choices = {};
    bool on_behalf = false;
  };
  static constexpr core::Deadline kNoDeadline = core::Deadline::max();

  ImportMerge() {
    open();
    store_.emplace(library_->documents(), clock_, 1);
    listeners_.emplace(StoredListeners::Dependencies{*store_, *library_, clock_, random_, {}});
  }

  template <class T>
  T must(core::Task<core::Result<T>> task) {
    auto result = await(std::move(task));
    if (!result) throw std::runtime_error(result.error().detail);
    return *std::move(result);
  }

  static Entry named(std::string title, std::string album = "First Light") {
    Entry entry;
    entry.title = std::move(title);
    entry.artist = "Ana Ruiz";
    entry.album = std::move(album);
    return entry;
  }
  static core::SongId id_of(const Entry& entry) {
    return core::song_id(entry.title, entry.artist, entry.album);
  }
  static core::ItemRef item_of(const Entry& entry) { return core::ItemRef::of(id_of(entry)); }
  /// Adds a song to the library, and returns it as a source would name it.
  Entry stored(std::string title, std::string album = "First Light", std::chrono::seconds length = 1s) {
    auto entry = named(std::move(title), std::move(album));
    const auto audio = testing::make_wav(200 + 10 * ++tones_, static_cast<double>(length.count()));
    const auto upload = must(library_->start_upload(audio.size(), "admin", kNoDeadline));
    must(upload->write(audio, kNoDeadline));
    must(upload->finish({.title = entry.title, .artist = entry.artist, .album = entry.album}, kNoDeadline));
    return entry;
  }

  /// Returns what was added, and keeps the rest in `report_`.
  Counts import_file(const std::string& content, const Options& options) {
    Matcher matcher({*library_, [] { return kNoDeadline; }});
    report_ = must(
        merge(read_history(content, "").value(), matcher, *listeners_, *listeners_,
              {who_, clock_, timers_, options.dry_run, options.restore, options.choices, options.on_behalf}));
    Counts counts{{"playlists", report_.playlists},
                  {"smart_playlists", report_.smart_playlists},
                  {"stars", report_.stars},
                  {"ratings", report_.ratings},
                  {"plays", report_.plays},
                  {"play_counts", report_.play_counts},
                  {"dates_added", report_.dates_added},
                  {"bookmarks", report_.bookmarks},
                  {"radio_stations", report_.radio_stations}};
    std::erase_if(counts, [](const auto& count) { return count.second == 0; });
    return counts;
  }
  /// In the format in which the command sends it.
  Counts run(const Export& data, const Options& options) {
    History history;
    history.source = data.source;
    for (const auto& entry : data.entries) EXPECT_TRUE(history.add(entry));
    for (const auto& saved : data.playlists) EXPECT_TRUE(history.add(saved));
    for (const auto& bookmark : data.bookmarks) EXPECT_TRUE(history.add(bookmark));
    for (const auto& station : data.stations) EXPECT_TRUE(history.add(station));
    return import_file(write_lines(history), options);
  }
  Counts run(const Export& data) { return run(data, Options()); }

  /// Something of every kind, and what an admin's import of it adds.
  std::pair<Export, Counts> everything() {
    auto dawn = stored("Dawn");
    dawn.starred = true;
    dawn.rating = 4;
    dawn.play_count = 9;
    dawn.plays = {kLongAgo};
    dawn.added = kLongAgo;
    const Export data{.entries = {dawn, stored("Noon")},
                      .playlists = {{.name = "Mix", .songs = {1, 0}},
                                    {.name = "Smart", .rules = R"({"all": [{"is": {"title": "Noon"}}]})"}},
                      .bookmarks = {{1, 700ms, "here"}},
                      .stations = {{"", "Radio 3", "https://radio.example/3", ""}}};
    Counts counts;
    for (const auto* name : {"playlists", "smart_playlists", "stars", "ratings", "plays", "play_counts",
                             "dates_added", "bookmarks", "radio_stations"})
      counts[name] = 1;
    return {data, counts};
  }

  auto annotations() { return must(listeners_->current_annotations(who_, true, kNoDeadline)); }
  core::Annotation annotation(const Entry& entry) { return annotations()->of(item_of(entry)); }
  void mark(core::Mark change) { must(listeners_->mark(who_, {change}, kNoDeadline)); }
  core::WallTime added(const Entry& entry) {
    return core::date_added(must(library_->song(id_of(entry), kNoDeadline)));
  }

  std::vector<core::PlaylistInfo> infos() { return must(listeners_->playlists(who_, kNoDeadline)); }
  core::PlaylistInfo info(const std::string& name) {
    for (const auto& one : infos()) {
      if (one.name == name) return one;
    }
    throw std::runtime_error("no playlist is called " + name);
  }
  /// The titles in each playlist by its name, which is marked unless the playlist is private.
  Lists playlists() {
    Lists lists;
    for (const auto& one : infos()) {
      const auto name = one.name + (one.visibility == core::Visibility::kPrivate ? "" : " (shared)");
      auto& titles = lists.emplace(name, std::vector<std::string>())->second;
      for (const auto& entry : must(listeners_->playlist(who_, one.id, kNoDeadline)).entries)
        titles.push_back(entry.song.tags.title);
    }
    return lists;
  }
  core::PlaylistId create(const std::string& name, std::initializer_list<Entry> songs,
                          core::Visibility visibility = core::Visibility::kPrivate) {
    core::PlaylistEdit content{.name = name, .visibility = visibility};
    for (const Entry& entry : songs) content.add.push_back(id_of(entry));
    return must(listeners_->create_playlist(who_, std::move(content), kNoDeadline)).info.id;
  }
  void edit(const std::string& name, core::PlaylistEdit change) {
    must(listeners_->edit_playlist(who_, info(name).id, std::move(change), kNoDeadline));
  }
  void remove(const std::string& name) {
    must(listeners_->remove_playlist(who_, info(name).id, kNoDeadline));
  }

  core::Principal who_{"admin", core::Role::kAdmin};
  Report report_;
  core::SystemTimers timers_;
  core::SeededRandom random_{1};
  std::optional<services::listeners::LocalStore> store_;
  std::optional<StoredListeners> listeners_;
  int tones_ = 0;
};

TEST_F(ImportMerge, AddsEveryKindOfDataOnce) {
  const auto [data, all] = everything();
  EXPECT_EQ(run(data), all);
  EXPECT_THAT(run(data), IsEmpty());
  EXPECT_THAT(report_.skipped, IsEmpty());

  const auto dawn = annotation(data.entries[0]);
  EXPECT_TRUE(dawn.starred);
  EXPECT_EQ(dawn.rating, 4);
  EXPECT_EQ(dawn.plays, 9U);
  EXPECT_EQ(added(data.entries[0]), kLongAgo);
  EXPECT_EQ(playlists(), (Lists{{"Mix", {"Noon", "Dawn"}}, {"Smart", {"Noon"}}}));
  const auto bookmarks = must(listeners_->bookmarks(who_, kNoDeadline));
  ASSERT_EQ(bookmarks.size(), 1U);
  EXPECT_EQ(bookmarks[0].song, id_of(data.entries[1]));
  EXPECT_EQ(bookmarks[0].position, 700ms);
  EXPECT_EQ(must(listeners_->radio_stations(kNoDeadline)).size(), 1U);
}

TEST_F(ImportMerge, ADryRunCountsTheSameAndChangesNothing) {
  const auto [data, all] = everything();
  EXPECT_EQ(run(data, {.dry_run = true}), all);
  EXPECT_THAT(annotations()->all(), IsEmpty());
  EXPECT_THAT(playlists(), IsEmpty());
  EXPECT_EQ(run(data), all);
}

TEST_F(ImportMerge, AListenerSetsNoDatesAndAddsNoStations) {
  auto [data, expected] = everything();
  who_ = {"ana", core::Role::kListener};
  expected.erase("dates_added");
  expected.erase("radio_stations");
  EXPECT_EQ(run(data), expected);
  EXPECT_THAT(report_.skipped, IsEmpty());
  EXPECT_GT(added(data.entries[0]), kLongAgo);
}

TEST_F(ImportMerge, StarsSongsAlbumsAndArtistsWithTheirDates) {
  auto song = stored("Dawn"), album = named("First Light", ""), artist = named("", "");
  album.kind = core::ItemKind::kAlbum;
  artist.kind = core::ItemKind::kArtist;
  for (Entry* entry : {&song, &album, &artist}) {
    entry->starred = true;
    entry->starred_at = kLongAgo;
  }
  EXPECT_EQ(run({.entries = {song, album, artist}}), (Counts{{"stars", 3}}));
  for (const auto& item : {item_of(song), core::ItemRef::of(core::album_id("Ana Ruiz", "First Light")),
                           core::ItemRef::of(core::artist_id("Ana Ruiz"))})
    EXPECT_EQ(annotations()->of(item).starred, kLongAgo);
}

TEST_F(ImportMerge, TheUsersOwnRatingWinsFromBeforeAndAfter) {
  auto dawn = stored("Dawn"), noon = stored("Noon");
  dawn.rating = noon.rating = 4;
  mark({.item = item_of(dawn), .rating = 1});
  EXPECT_EQ(run({.entries = {dawn, noon}}), (Counts{{"ratings", 1}}));
  mark({.item = item_of(noon), .rating = 2});
  EXPECT_THAT(run({.entries = {dawn, noon}}, {.restore = true}), IsEmpty());
  EXPECT_EQ(annotation(dawn).rating, 1);
  EXPECT_EQ(annotation(noon).rating, 2);
}

TEST_F(ImportMerge, WhatTheUserRemovedStaysRemovedUnlessTheyRestoreIt) {
  auto data = everything().first;
  data.playlists.push_back({.name = "Edited", .songs = {0, 1, 0}});
  run(data);
  const auto dawn = data.entries[0];
  mark({.item = item_of(dawn), .starred = false, .rating = 0});
  must(listeners_->remove_bookmark(who_, id_of(data.entries[1]), kNoDeadline));
  must(listeners_->remove_radio_station(who_, must(listeners_->radio_stations(kNoDeadline)).at(0).id,
                                        kNoDeadline));
  remove("Mix");
  remove("Smart");
  edit("Edited", {.name = "Renamed", .replace = std::vector{id_of(dawn)}});

  // What is new in the source still arrives.
  data.entries.push_back(stored("Dusk"));
  data.entries.back().starred = true;
  data.playlists.back().songs.push_back(2);
  EXPECT_EQ(run(data), (Counts{{"playlists", 1}, {"stars", 1}}));
  ASSERT_EQ(report_.skipped.size(), 1U);
  EXPECT_THAT(report_.skipped[0].reason, HasSubstr("(8)"));
  EXPECT_FALSE(annotation(dawn).starred);
  EXPECT_EQ(playlists(), (Lists{{"Renamed", {"Dawn", "Dusk"}}}));

  EXPECT_EQ(run(data, {.restore = true}), (Counts{{"playlists", 2},
                                                  {"smart_playlists", 1},
                                                  {"stars", 1},
                                                  {"ratings", 1},
                                                  {"bookmarks", 1},
                                                  {"radio_stations", 1}}));
  EXPECT_EQ(
      playlists(),
      (Lists{{"Mix", {"Noon", "Dawn"}}, {"Renamed", {"Dawn", "Noon", "Dawn", "Dusk"}}, {"Smart", {"Noon"}}}));
}

TEST_F(ImportMerge, ABackupRestoresWhatWasRemovedEveryTime) {
  auto noon = stored("Noon");
  noon.starred = true;
  const Export backup{.source = Source::kKadenza,
                      .entries = {noon},
                      .playlists = {{.name = "Mix", .songs = {0}, .key = create("Mix", {noon}).text()}}};
  for (int round = 0; round < 2; ++round) {
    remove("Mix");
    mark({.item = item_of(noon), .starred = false});
    EXPECT_EQ(run(backup), (Counts{{"playlists", 1}, {"stars", 1}}));
    EXPECT_EQ(playlists(), (Lists{{"Mix", {"Noon"}}}));
  }
}

TEST_F(ImportMerge, IgnoresPlaysBefore1990AndInTheFuture) {
  auto noon = stored("Noon");
  noon.plays = {core::WallTime(24h), kLongAgo, kLongAgo + 1s, clock_.wall_now() + 24h};
  EXPECT_EQ(run({.entries = {noon}}), (Counts{{"plays", 2}}));
  EXPECT_THAT(annotations()->history(0, 9),
              ElementsAre(core::Play{id_of(noon), kLongAgo + 1s}, core::Play{id_of(noon), kLongAgo}));
}

TEST_F(ImportMerge, SpotifysStreamsWithinAMinuteAreOnePlay) {
  auto noon = stored("Noon");
  noon.plays = {kLongAgo, kLongAgo + 41s, kLongAgo + 5min};
  EXPECT_EQ(run({.source = Source::kSpotify, .entries = {noon}}), (Counts{{"plays", 2}}));
}

TEST_F(ImportMerge, DuplicatesInOneSourceAddUpAndTheHigherOfTwoSourcesStays) {
  auto noon = stored("Noon");
  noon.play_count = 5;
  run({.source = Source::kItunes, .entries = {noon, noon}});
  EXPECT_THAT(run({.entries = {noon}}), IsEmpty());
  EXPECT_EQ(annotation(noon).plays, 10U);
  EXPECT_EQ(annotations()->play_count(), 0U);
}

TEST_F(ImportMerge, NavidromesDatabaseAndItsServerCountEachPlayOnceInEitherOrder) {
  auto noon = stored("Noon");
  noon.play_count = 5;
  Export first{.source = Source::kSubsonic, .entries = {noon}};
  noon.plays = {kLongAgo, kLongAgo + 24h};
  Export second{.entries = {noon}};
  for (const auto* user : {"ana", "ben"}) {
    who_ = {user};
    run(first);
    run(second);
    EXPECT_EQ(annotation(noon).plays, 5U) << user;
    EXPECT_EQ(annotations()->play_count(), 2U) << user;
    std::swap(first, second);
  }
}

TEST_F(ImportMerge, CompletingAPlaylistKeepsTheOrderThatTheUserGaveIt) {
  const auto a = stored("A"), b = stored("B"), c = stored("C"), d = stored("D"), own = stored("Own");
  create("Mix", {own, d, b});
  const Export data{.source = Source::kExportify,
                    .entries = {a, b, c, d},
                    .playlists = {{.name = "Mix", .songs = {0, 1, 2, 3}}}};
  EXPECT_EQ(run(data), (Counts{{"playlists", 1}}));
  EXPECT_EQ(playlists(), (Lists{{"Mix", {"Own", "D", "A", "B", "C"}}}));
  EXPECT_THAT(run(data), IsEmpty());
}

TEST_F(ImportMerge, SongsThatArriveLaterFillSeveralGapsOfAPlaylist) {
  const Export data{.entries = {named("A"), stored("B"), named("C"), named("D"), stored("E")},
                    .playlists = {{.name = "Mix", .songs = {0, 1, 2, 0, 3, 4, 0}}}};
  run(data);
  EXPECT_THAT(report_.unmatched, ElementsAre("Ana Ruiz - A", "Ana Ruiz - C", "Ana Ruiz - D"));
  EXPECT_EQ(playlists(), (Lists{{"Mix", {"B", "E"}}}));
  for (const auto* title : {"A", "C", "D"}) stored(title);
  run(data);
  EXPECT_EQ(playlists(), (Lists{{"Mix", {"A", "B", "C", "A", "D", "E", "A"}}}));
}

TEST_F(ImportMerge, APlaylistOfTheSourceIsKnownByItsId) {
  Export data{
      .entries = {stored("Dawn"), stored("Noon"), stored("Dusk")},
      .playlists = {{.name = "Mix", .visibility = core::Visibility::kShared, .songs = {0}, .key = "a"},
                    {.name = "Mix", .songs = {1}, .key = "b"}}};
  EXPECT_EQ(run(data), (Counts{{"playlists", 2}}));
  data.playlists = {{.name = "Renamed there", .songs = {1, 2}, .key = "b"}};
  run(data);
  EXPECT_EQ(playlists(), (Lists{{"Mix", {"Noon", "Dusk"}}, {"Mix (shared)", {"Dawn"}}}));
}

TEST_F(ImportMerge, APlaylistThatTheSourceMadeAnewIsKnownByItsName) {
  Export data{.entries = {stored("Dawn"), stored("Noon")},
              .playlists = {{.name = "Mix", .songs = {0}, .key = "old"}}};
  run(data);
  data.playlists = {{.name = "Mix", .songs = {0, 1}, .key = "new"}};
  run(data);
  EXPECT_EQ(playlists(), (Lists{{"Mix", {"Dawn", "Noon"}}}));
}

TEST_F(ImportMerge, AnotherItunesLibraryDoesNotCompleteARenamedPlaylist) {
  const auto import_library = [this](const Entry& song, const std::string& playlist_id) {
    import_file(fmt::format(R"(<?xml version="1.0" encoding="UTF-8"?><plist version="1.0"><dict>
        <key>Tracks</key><dict><key>1</key><dict><key>Track ID</key><integer>1</integer>
          <key>Name</key><string>{}</string><key>Artist</key><string>{}</string></dict></dict>
        <key>Playlists</key><array><dict><key>Name</key><string>Favs</string>
          <key>Playlist Persistent ID</key><string>{}</string>
          <key>Playlist Items</key><array><dict><key>Track ID</key><integer>1</integer></dict></array>
        </dict></array></dict></plist>)",
                            song.title, song.artist, playlist_id),
                Options());
  };
  import_library(stored("Dawn"), "0000000000000000");
  edit("Favs", {.name = "Party"});
  import_library(stored("Noon"), "0000000000000001");
  EXPECT_EQ(playlists(), (Lists{{"Favs", {"Noon"}}, {"Party", {"Dawn"}}}));
}

TEST_F(ImportMerge, APrivatePlaylistIsNotMergedIntoASharedNamesake) {
  create("Mix", {stored("Noon")}, core::Visibility::kShared);
  run({.source = Source::kItunes, .entries = {stored("Dawn")}, .playlists = {{.name = "Mix", .songs = {0}}}});
  EXPECT_EQ(playlists(), (Lists{{"Mix", {"Dawn"}}, {"Mix (shared)", {"Noon"}}}));
}

TEST_F(ImportMerge, RulesFollowThePlaylistsThatTheyReferTo) {
  run({.entries = {stored("Dawn"), stored("Noon")},
       .playlists = {
           {.name = "Outer", .rules = R"({"all": [{"notInPlaylist": {"id": "inner"}}]})"},
           {.name = "Inner", .rules = R"({"all": [{"inPlaylist": {"id": "mix"}}]})", .key = "inner"},
           {.name = "Mix", .songs = {0}, .key = "mix"}}});
  EXPECT_EQ(playlists(), (Lists{{"Inner", {"Dawn"}}, {"Mix", {"Dawn"}}, {"Outer", {"Noon"}}}));
}

TEST_F(ImportMerge, ListsNamesakesThatFitEquallyAndTakesNeither) {
  stored("Hammer", "Iron");
  stored("Hammer", "Steel");
  auto hammer = named("Hammer", "");
  hammer.starred = true;
  EXPECT_THAT(run({.entries = {hammer}}), IsEmpty());
  EXPECT_EQ(report_.tracks, 1U);
  EXPECT_EQ(report_.matched, 0U);
  ASSERT_EQ(report_.ambiguous.size(), 1U);
  EXPECT_THAT(report_.ambiguous[0].candidates,
              UnorderedElementsAre("Ana Ruiz - Hammer (Iron)", "Ana Ruiz - Hammer (Steel)"));
}

TEST_F(ImportMerge, TracksThatDifferOnlyInLengthKeepTheirOwnMatches) {
  const auto brief = stored("Hammer", "Hits"), lengthy = stored("Hammer", "Rare", 20s);
  Export data{.entries = {named("Hammer", "Iron"), named("Hammer", "Iron")},
              .playlists = {{.name = "Mix", .songs = {0, 1}}}};
  data.entries[0].duration = 1s;
  data.entries[0].rating = 1;
  data.entries[1].duration = 20s;
  data.entries[1].rating = 2;
  EXPECT_EQ(run(data), (Counts{{"ratings", 2}, {"playlists", 1}}));
  EXPECT_THAT(run(data), IsEmpty());
  EXPECT_EQ(annotation(brief).rating, 1);
  EXPECT_EQ(annotation(lengthy).rating, 2);
}

TEST_F(ImportMerge, ABetterMatchGetsTheDateButDoesNotCountTheHistoryTwice) {
  const auto hit = stored("Hammer", "Greatest Hits");
  auto hammer = named("Hammer", "Iron");
  hammer.duration = 1s;
  hammer.starred = true;
  hammer.play_count = 40;
  hammer.added = kLongAgo;
  const Export data{.entries = {hammer}, .playlists = {{.name = "Mix", .songs = {0}}}};
  EXPECT_EQ(run(data), (Counts{{"stars", 1}, {"play_counts", 1}, {"playlists", 1}}));
  stored("Hammer", "Iron");
  EXPECT_EQ(run(data), (Counts{{"dates_added", 1}}));
  EXPECT_EQ(added(hammer), kLongAgo);
  EXPECT_EQ(annotation(hit).plays, 40U);
  EXPECT_EQ(annotation(hammer), core::Annotation());
}

TEST_F(ImportMerge, AFileThatTheLibraryLacksDoesNotTakeThePlaceOfAnother) {
  auto present = stored("Hammer", "Iron"), absent = named("Hammer", "Greatest Hits");
  present.duration = absent.duration = 1s;
  absent.path = "/music/Greatest Hits/01.mp3";
  absent.starred = true;
  EXPECT_THAT(run({.entries = {present, absent}}), IsEmpty());
  EXPECT_THAT(report_.unmatched, ElementsAre("Ana Ruiz - Hammer"));
}

TEST_F(ImportMerge, AnExportedSongIsNotTakenForANamesakeOfAnotherLength) {
  auto noon = stored("Noon");
  noon.id = core::Digest{id_of(named("In another library")).bytes};
  noon.rating = 3;
  noon.duration = 5min;
  EXPECT_THAT(run({.source = Source::kKadenza, .entries = {noon}}), IsEmpty());
  EXPECT_EQ(report_.matched, 0U);
  noon.duration = 1s;
  EXPECT_EQ(run({.source = Source::kKadenza, .entries = {noon}}), (Counts{{"ratings", 1}}));
  EXPECT_EQ(report_.matched, 1U);
}

TEST_F(ImportMerge, AReportForSomebodyElseDoesNotDependOnWhatTheUserHas) {
  auto [data, all] = everything();
  who_ = {"ana", core::Role::kListener};
  all.erase("dates_added");
  all.erase("radio_stations");
  run(data);
  remove("Smart");
  mark({.item = item_of(data.entries[0]), .rating = 1});
  data.entries[0].rating = 5;
  for (const bool dry_run : {true, false}) {
    EXPECT_EQ(run(data, {.dry_run = dry_run, .on_behalf = true}), all);
    EXPECT_THAT(report_.skipped, IsEmpty());
  }
  EXPECT_EQ(playlists(), (Lists{{"Mix", {"Noon", "Dawn"}}}));
}

TEST_F(ImportMerge, ARatingFollowsTheSourceUntilTheUserChangesIt) {
  auto dawn = stored("Dawn"), noon = stored("Noon");
  dawn.rating = noon.rating = 4;
  run({.entries = {dawn, noon}});
  mark({.item = item_of(noon), .rating = 2});
  dawn.rating = noon.rating = 5;
  EXPECT_EQ(run({.entries = {dawn, noon}}), (Counts{{"ratings", 1}}));
  EXPECT_EQ(report_.skipped.at(0).reason.id(), "import_ratings_kept");
  EXPECT_EQ(annotation(dawn).rating, 5);
  EXPECT_EQ(annotation(noon).rating, 2);
}

TEST_F(ImportMerge, RemembersWhichUncertainMatchesWereAcceptedAndRefused) {
  Export data{.playlists = {{.name = "Mix", .songs = {0, 1, 2}}}};
  for (const std::string title : {"A", "B", "C"}) {
    stored(title);
    data.entries.push_back(named(title + " - Radio Edit"));
  }
  run(data, {.dry_run = true, .choices = {.refused = {"all"}}});
  run(data);
  ASSERT_EQ(report_.ambiguous_count, 3U);
  run(data, {.choices = {{report_.ambiguous[2].codes.at(0), "typo"}, {report_.ambiguous[1].codes.at(0)}}});
  EXPECT_THAT(report_.unknown_codes, ElementsAre("typo"));
  EXPECT_THAT(run(data), IsEmpty());
  EXPECT_EQ(report_.ambiguous_count, 1U);
  run(data, {.choices = {.accepted = {"all"}}});
  EXPECT_EQ(playlists(), (Lists{{"Mix", {"A", "C"}}}));
  EXPECT_THAT(report_.unmatched, ElementsAre("Ana Ruiz - B - Radio Edit"));
  run(data, {.restore = true});
  EXPECT_EQ(report_.ambiguous_count, 1U);
}

TEST_F(ImportMerge, RulesThatKadenzaLacksLeaveAnOrdinaryPlaylist) {
  const Export data{
      .entries = {stored("Dawn"), stored("Noon")},
      .playlists = {
          {.name = "Rest", .rules = R"({"all": [{"notInPlaylist": {"id": "calm"}}]})"},
          {.name = "Calm", .songs = {1}, .rules = R"({"all": [{"is": {"mood": "calm"}}]})", .key = "calm"}}};
  EXPECT_EQ(run(data), (Counts{{"playlists", 1}, {"smart_playlists", 1}}));
  EXPECT_THAT(report_.skipped.at(0).reason, HasSubstr("ordinary playlist"));
  EXPECT_THAT(run(data), IsEmpty());
  EXPECT_EQ(playlists(), (Lists{{"Calm", {"Noon"}}, {"Rest", {"Dawn"}}}));
}

TEST_F(ImportMerge, NavidromesNewIdsDoubleNothing) {
  Export data{.entries = {stored("Dawn")},
              .playlists = {{.name = "A", .songs = {0}, .key = "0f8a5c2e-1b3d-4e6f-8a9b-0c1d2e3f4a5b"},
                            {.name = "B", .songs = {0}, .key = "Zx3kQ9mB7vLp2RtY8wNc4H"}}};
  run(data);
  remove("A");
  edit("B", {.name = "Renamed"});
  data.playlists[0].key = "0tk7avDh5ZQHNMAiJKHpmX";
  data.playlists[1].key = "3ghnhbNOFSFQuh0qgMpKwJ";
  EXPECT_THAT(run(data), IsEmpty());
}

TEST_F(ImportMerge, APlayThatKadenzaScrobbledDoesNotComeBack) {
  auto noon = stored("Noon");
  must(listeners_->add_plays(who_, {{id_of(noon), kLongAgo + 3min}}, kNoDeadline));
  noon.plays = {kLongAgo, kLongAgo + 1h + 3min, kLongAgo + 1h};
  EXPECT_EQ(run({.source = Source::kListenBrainz, .entries = {noon}}), (Counts{{"plays", 2}}));
}

}  // namespace
}  // namespace kadenza::rules::importing
