// SPDX-License-Identifier: AGPL-3.0-or-later
#include <string>
#include <tuple>
#include <vector>

#include <boost/json/parse.hpp>
#include <gtest/gtest.h>

#include "core/json_input.hpp"
#include "rules/importing/own_formats.hpp"
#include "rules/importing/reader.hpp"
#include "rules/importing/spotify.hpp"
#include "rules/importing/subsonic.hpp"

namespace kadenza::rules::importing {
namespace {

using Labels = std::vector<std::string>;

/// Of its entries, or the id of the error.
Labels labels_in(const std::string& file) {
  const auto history = read_history(file, "list.csv");
  if (!history) return {std::string(history.error().detail.id())};
  Labels labels;
  for (const Entry& entry : history->entries())
    labels.push_back(entry.label() + " " + std::to_string(entry.duration.count()));
  return labels;
}

std::string plist(const std::string& content) {
  return R"(<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE plist PUBLIC "-//Apple Computer//DTD PLIST 1.0//EN" "PropertyList-1.0.dtd">
<plist version="1.0"><dict>)" +
         content + "</dict></plist>";
}

TEST(ImportUnknownFiles, AreListedIfTheyAreTables) {
  Reader reader;
  const Visitor visit = [&reader](Input& file) { return reader.read(file); };
  for (const char* name : {"odd.CSV", "._odd.csv", "notes.txt"})
    ASSERT_TRUE(visit_files("One,Two\n1,2\n", name, visit).has_value());
  EXPECT_EQ(reader.take_unknown_tables().size(), 1U);
  EXPECT_EQ(reader.recognised(), 0U);
}

TEST(ImportDurations, MayHaveASpreadsheetsSpacesAndUnit) {
  for (const std::string duration : {"215\u00A0000", "215\u202F000,00", "215000 ms"}) {
    EXPECT_EQ(labels_in("Track Name;Artist Name;Duration (ms)\nNoon;Ana;" + duration + "\n"),
              Labels{"Ana - Noon 215000"});
  }
}

TEST(ImportSubsonicDates, ASongHasItsAlbumsDateUnlessItCameLater) {
  const auto response = boost::json::parse(R"({
    "albumList2": {"album": [{"id": "a", "name": "A", "created": "2015-01-01T00:00:00Z"}]},
    "searchResult3": {"song": [{"id": "1", "albumId": "a", "created": "2024-01-01T00:00:00Z"},
                               {"id": "2", "albumId": "a", "created": "2020-01-01T00:00:00Z"}]}})");
  History history;
  SubsonicReader reader(history);
  for (const char* list : {"albumList2", "searchResult3"}) {
    boost::json::object page;
    page[list] = response.at(list);
    ASSERT_TRUE(reader.read(page).has_value());
  }
  reader.finish(false);
  ASSERT_EQ(history.entries().size(), 3U);
  EXPECT_TRUE(history.entries()[1].added == parse_time("2024-01-01T00:00:00Z"));
  EXPECT_TRUE(history.entries()[2].added == parse_time("2015-01-01T00:00:00Z"));
}

TEST(ImportTimes, HaveManyForms) {
  for (const char* text : {"2020-01-02T03:04:00Z", "2020-01-02 03:04", "2020-01-02 04:04:00.000000123+01:00",
                           "2020-01-01 22:04:00 -0500 EST", "2020-01-02 03:04:00 UTC"})
    EXPECT_EQ(parse_time(text), core::parse_rfc3339("2020-01-02T03:04:00Z")) << text;
  for (const char* text : {"", "0001-01-01 00:00:00+00:00", "01/02/2020 03:04", "2020-02-30T00:00:00Z"})
    EXPECT_FALSE(parse_time(text)) << text;
}

TEST(ImportReaders, TakeOnlyMusicAndTheUsersOwnPlaylistsFromItunes) {
  const auto read = read_history(plist(R"(<key>Tracks</key><dict>
    <key>7</key><dict><key>Track ID</key><integer>7</integer><key>Name</key><string>R&#38;B)"
                                       "\x01"
                                       R"(</string>
      <key>Album Artist</key><string>Ana</string><key>Album</key><string>One</string><key>Favorited</key><true/>
      <key>Rating</key><integer>60</integer><key>Rating Computed</key><true/>
      <key>Album Rating</key><integer>60</integer><key>Play Count</key><integer>12</integer>
      <key>Date Added</key><date>2010-01-01T00:00:00Z</date>
      <key>Location</key><string>file://localhost/Music/a%20b.mp3</string></dict>
    <key>8</key><dict><key>Name</key><string>News</string><key>Podcast</key><true/></dict></dict>
    <key>Playlists</key><array>
      <dict><key>Master</key><true/><key>Playlist Items</key><array><dict><key>Track ID</key><integer>7</integer></dict></array></dict>
      <dict><key>Playlist Items</key><array><dict><key>Track ID</key><integer>8</integer></dict>
        <dict><key>Track ID</key><integer>7</integer></dict></array><key>Name</key><string>Mix</string></dict>
    </array>)"),
                                 "");
  ASSERT_TRUE(read) << read.error().detail;
  const auto history = read_history(write_lines(*read), "");
  ASSERT_TRUE(history) << history.error().detail;
  EXPECT_EQ(history->source, Source::kItunes);
  ASSERT_EQ(history->entries().size(), 2U);
  const Entry& album = history->entries()[0];
  EXPECT_EQ(std::tuple(album.kind, album.label(), album.rating),
            std::tuple(core::ItemKind::kAlbum, "Ana - One", 3));
  const Entry& song = history->entries()[1];
  EXPECT_EQ(std::tuple(song.label(), song.path, song.starred, song.rating, song.play_count),
            std::tuple("Ana - R&B ", "/Music/a b.mp3", true, 0, 12U));
  EXPECT_EQ(song.added, parse_time("2010-01-01 00:00"));
  ASSERT_EQ(history->playlists().size(), 1U);
  EXPECT_EQ(history->playlists()[0].name, "Mix");
  EXPECT_EQ(history->playlists()[0].songs, std::vector<EntryIndex>{1});
}

TEST(ImportReaders, RefuseEntitiesAndUnboundedXml) {
  const Labels refused{"import_file_damaged"};
  EXPECT_EQ(labels_in(R"(<!DOCTYPE plist [<!ENTITY a "b">]><plist><dict><key>Tracks</key></dict></plist>)"),
            refused);
  std::string deep;
  for (int i = 0; i < 40; ++i) deep.insert(0, "<dict>").append("</dict>");
  EXPECT_EQ(labels_in(plist("<key>Tracks</key>" + deep)), refused);
  EXPECT_EQ(labels_in(plist("<key>Tracks</key><!--" + std::string(2U << 20U, 'x') + "-->")), refused);
  EXPECT_EQ(labels_in(plist("<key>Other</key><true/>")), Labels{"import_unknown_format"});
}

TEST(ImportReaders, TakeExportifyAsSpreadsheetsSaveIt) {
  const Labels song{"Crosby, Stills; Ana - Canción 215000"};
  for (
      const char* file :
      {R"("spotify:track:1","Canción","spotify:artist:2","Crosby\, Stills, Ana","spotify:album:3","A",,,,,1,2,215000)",
       "\xEF\xBB\xBFsep=;\r\nMy list\r\n\r\n;URI;Titel\r\n"
       "1;spotify:track:1;Canción;spotify:artist:2;Crosby\\, Stills, "
       "Ana;spotify:album:3;A;;;;;1;2;215.000\r\n;;;\r\n",
       "Artist Name(s)\tDuration (ms)\tTrack Name\nCrosby\\, Stills, Ana\t215000,00\tCanci\xF3n\n",
       "Track URI,Track Name,Artist Name(s),Duration (ms)\n"
       "spotify:track:1,CanciÃ³n,\"Crosby\\, Stills, Ana\",\"215,000\"\nspotify:episode:2,News,Radio,1\n"})
    EXPECT_EQ(labels_in(file), song) << file;
  const Labels refused{"import_file_damaged"};
  EXPECT_EQ(labels_in("spotify:track:1,Title,Album,Artist,2020,215000,1\n"), refused);
  EXPECT_EQ(labels_in("Track Name,Artist Name(s)\nTitle,\"Cut"), refused);
}

TEST(ImportReaders, TakeLocalTracksButNoEpisodesFromSpotify) {
  EXPECT_EQ(labels_in(R"({"playlists":[{"name":"Mix","items":[
    {"track":null,"episode":{"episodeName":"News"}},
    {"track":null,"localTrack":{"uri":"spotify:local:Ana+Ruiz:One:Ma%C3%B1ana%3A+2:61"}},
    {"track":{"trackName":"Noon","artistName":"Ana"}}, {"track":{"trackName":"Noon","artistName":"Ana"}}]}]})"),
            (Labels{"Ana Ruiz - Mañana: 2 61000", "Ana - Noon 0"}));
}

TEST(ImportReaders, ShareAStreamsLengthOnlyWithTheSameRecording) {
  History history;
  UniqueEntries entries(history);
  SpotifyReader reader(entries);
  ASSERT_TRUE(reader.read_json(boost::json::parse(R"json({"tracks": [
    {"artist": "Heron", "album": "Gravel", "track": "Pier - 1999 Remaster"},
    {"artist": "Heron", "album": "Duets", "track": "Pier (feat. Otter)"},
    {"artist": "Heron", "album": "Gravel", "track": "Pier"},
    {"artist": "Heron", "album": "Second Thoughts", "track": "Pier"}]})json")));
  ASSERT_TRUE(reader.read_json(boost::json::parse(R"([{"endTime": "2022-06-26 00:34", "artistName": "Heron",
    "trackName": "Pier - 2015 Remaster", "msPlayed": 318000}])")));
  reader.finish();
  EXPECT_EQ(history[0].streamed_ms, 318'000U);
  EXPECT_EQ(history[1].streamed_ms, 0U);
  EXPECT_EQ(history[3].streamed_ms, 0U);
}

TEST(ImportReaders, RefuseALargeFileAndAnIncompleteArchive) {
  EXPECT_EQ(labels_in("Track URI\n" + std::string(kImportBytesMax, '\n')), Labels{"import_file_too_large"});
  EXPECT_EQ(labels_in("PK\3\4 and no directory"), Labels{"import_file_damaged"});
}

TEST(ImportReaders, RefuseAnIndexThatIsNoSong) {
  EXPECT_EQ(
      labels_in(
          "{\"format\":\"kadenza-history\"}\n{\"type\":\"album\"}\n{\"type\":\"playlist\",\"songs\":[0]}"),
      Labels{"import_unknown_song"});
}

TEST(ImportReaders, TakeAirsonicsStarredFoldersButNotItsSharedPlayCounts) {
  const auto response = boost::json::parse(R"({"albumList2": {"album": {"id": "1", "name": "Other"}},
    "starred": {"song": {"id": "2", "title": "Pier", "playCount": 9},
                "album": {"id": "1", "title": "2001 Gravel", "album": "Gravel", "artist": "Heron"}}})");
  for (const bool wanted : {false, true}) {
    History history;
    SubsonicReader reader(history);
    ASSERT_TRUE(reader.read(response.get_object()));
    reader.finish(wanted);
    ASSERT_EQ(history.entries().size(), 3U);
    EXPECT_FALSE(history[0].starred);
    EXPECT_EQ(std::tuple(history[2].label(), history[2].starred), std::tuple("Heron - Gravel", true));
    EXPECT_EQ(history[1].play_count, wanted ? 9U : 0U);
    EXPECT_EQ(history.skipped.empty(), wanted);
  }
}

TEST(ImportReaders, TakeAnyTableWithTitleAndArtist) {
  EXPECT_EQ(labels_in("Track;ARTIST;Title;Length\n7;Heron, Jr.;Pier;3:35\n"),
            Labels{"Heron, Jr. - Pier 215000"});
  const auto library = read_history(
                           "Track name,Artist name,Playlist name,Type\nPier,Heron,Favorite Songs,Favorite\n"
                           "Pier,Heron,Road,Playlist\nMoss,Heron,Home,Playlist\n",
                           "")
                           .value();
  EXPECT_TRUE(library.entries().at(0).starred);
  ASSERT_EQ(library.playlists().size(), 2U);
  EXPECT_EQ(library.playlists()[1].name, "Home");
}

TEST(ImportReaders, TakeThePlaysOfLastFmAndListenBrainz) {
  const std::string listen = R"({"listened_at":1612096440.000000,"recording_msid":"m",)"
                             R"("track_metadata":{"artist_name":"Heron","track_name":"Pier"}})";
  for (const auto& file :
       Labels{"Heron,Gravel,Pier,31 Jan 2021 12:34\n",
              "uts,utc_time,artist,track\n1.61E+09,31 Jan 2021 12:34,Heron,Pier\n",
              "uts,utc_time,artist,track\n1612096440,,Heron,Pier\n", listen, '[' + listen + ']'}) {
    const auto history = read_history(file, "").value();
    EXPECT_EQ(history.entries().at(0).label(), "Heron - Pier");
    EXPECT_EQ(history.entries().at(0).plays, std::vector{*parse_time("2021-01-31 12:34")}) << file;
    EXPECT_TRUE(history.playlists().empty());
  }
  EXPECT_TRUE(read_history("{\"score\":1,\"recording_msid\":\"m\"}\n" + listen, "").value()[0].starred);
}

TEST(ImportReaders, FindALovedSongOfListenBrainzByTheIdInItsMetadata) {
  const std::string metadata =
      R"("track_metadata":{"artist_name":"Heron","track_name":"Pier","recording_msid":"m","mbid_mapping":null}})";
  for (const auto& file : Labels{R"({"score":1,"recording_msid":"m","recording_mbid":null})"
                                 "\n"
                                 R"({"listened_at":1612096440,)" +
                                     metadata,
                                 R"({"score":1,)" + metadata}) {
    const auto history = read_history(file, "").value();
    ASSERT_EQ(history.entries().size(), 1U) << file;
    EXPECT_EQ(history.entries()[0].label(), "Heron - Pier");
    EXPECT_TRUE(history.entries()[0].starred);
  }
}

TEST(ImportReaders, SayWhyAFileGivesNothing) {
  for (const char* file : {"# mine\n{\"tracks\":[{\"track\":\"Pier\",\"uri\":\"spotify:track:1\"}]}",
                           "Title,Artist\n,Heron\n", "Title,Artist,Played at\nPier,Heron,01/02/2020 03:04\n"})
    EXPECT_EQ(labels_in(file), Labels{"import_file_unusable"}) << file;
}

TEST(ImportReaders, CheckTheChecksumOfGzip) {
  auto packed = write_lines(History());
  EXPECT_EQ(labels_in(packed + packed), Labels());
  EXPECT_EQ(labels_in(packed.substr(0, packed.size() - 1)), Labels{"import_file_damaged"});
  ++packed[packed.size() - 8];
  EXPECT_EQ(labels_in(packed), Labels{"import_file_damaged"});
}

}  // namespace
}  // namespace kadenza::rules::importing
