// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/library_index.hpp"

#include <map>
#include <string>

#include <gtest/gtest.h>

#include "core/sha256.hpp"

namespace kadenza::rules::importing {
namespace {

Track wanted(const char* title, const char* artist, const char* album = "", int seconds = 0,
             std::uint16_t number = 0) {
  Track track;
  track.title = title;
  track.artist = artist;
  track.album = album;
  track.duration = std::chrono::seconds(seconds);
  track.track = number;
  return track;
}

class ImportMatching : public ::testing::Test {
 protected:
  ImportMatching() {
    add("studio", wanted("Harbour", "The Gulls", "Studio", 200, 3), "mbid-1");
    add("best", wanted("Harbour", "The Gulls", "Best Of", 201, 9), "mbid-1");
    add("live", wanted("Harbour", "The Gulls", "On Stage", 260, 7));
    add("duet", wanted("Canción (feat. Ben)", "José & Ana feat. Ben", "Añoranza", 100, 1));
    add("first", wanted("Allegro", "Quartet", "Sonatas", 300, 1));
    add("fifth", wanted("Allegro", "Quartet", "Sonatas", 400, 5));
    add("concert", wanted("Rust", "The Gulls", "Live at Leeds", 180, 2));
    add("remaster", wanted("Tide (2009 Remaster)", "The Gulls", "Studio", 150, 4));
    add("tour", wanted("Tide", "The Gulls", "On Stage", 190, 8));
    add("intro", wanted("Intro", "The Gulls", "Studio", 60, 1));
    add("marks", wanted("???", "!!!", "", 50));
    add("pier", wanted("Pier (feat. Vole)", "Heron, Otter & Vole", "Gravel (Extended Edition)", 210, 1));
    add("lantern", wanted("Lantern", "Heron", "STAY.LIVE.NOW", 120, 2));
    add("guest", wanted("Ferry", "Heron/Otter", "The Best of Heron", 240, 9));
    add("ferry", wanted("Ferry", "Heron", "The Best of Heron", 240, 3));
    add("single", wanted("Reed", "Heron", "Reed - Single", 170, 1));
    add("years", wanted("Weir", "Heron", "1962-1966", 140, 2));
    add("featured", wanted("Sedge (feat. Otter)", "Heron", "The Best of Heron", 130, 4));
    add("joint", wanted("Marsh", "Heron & Otter", "The Best of Heron", 160, 5));
    add("dated", wanted("Eddy", "Heron", "Lima 1977-05-08", 220, 1));
    add("night", wanted("Mist", "Heron", "Delta (Night)", 230, 1));
    add("loose", wanted("Shoal", "Heron", "", 270));
    add("mixed", wanted("Brook (2019 Mix)", "Heron", "Delta (Deluxe Edition)", 185, 2));
    index_.seal();
    index_.add_path("Gulls/Stage/07.mp3", core::SongId{core::sha256("live").bytes});
    index_.add_path("CD1/01.mp3", core::SongId{core::sha256("first").bytes});
    index_.seal();
  }

  void add(const std::string& key, const Track& track, const std::string& recording = {}) {
    core::Song song;
    song.id = {core::sha256(key).bytes};
    song.audio = core::sha256("file " + key);
    song.size = 1000 + keys_.size();
    song.tags.title = track.title;
    song.tags.artist = track.artist;
    song.tags.album = track.album;
    song.tags.track = track.track;
    song.tags.musicbrainz_recording = recording;
    song.properties.duration = track.duration;
    index_.add(song);
    keys_.emplace(core::sha256(key), key);
  }

  /// The key of the song; "?" if it is ambiguous; empty if it is missing.
  std::string find(const Track& track) const {
    const auto found = index_.find(track, core::ItemKind::kSong);
    return found.id ? keys_.at(*found.id) : std::string(found.candidates.empty() ? "" : "?");
  }

  LibraryIndex index_;
  std::map<core::Digest, std::string> keys_;
};

TEST_F(ImportMatching, IgnoresSpellingAndNeutralAdditions) {
  EXPECT_EQ(find(wanted("HARBOUR - Remastered 2009", "Gulls, The", "Studio (Deluxe Edition)")), "studio");
  EXPECT_EQ(find(wanted("Cancion", "Jose and Ana; Ben")), "duet");
  EXPECT_EQ(find(wanted("???", "!!!")), "marks");
  EXPECT_EQ(find(wanted("...", "!!!")), "");
}

TEST_F(ImportMatching, KeepsOtherRecordingsApart) {
  EXPECT_EQ(find(wanted("Harbour - Live", "The Gulls", "Studio")), "");
  EXPECT_EQ(find(wanted("Harbour (2009 Remix)", "The Gulls", "Studio", 200)), "");
  EXPECT_EQ(find(wanted("Harbour", "Other Band", "Studio", 200)), "");
  EXPECT_EQ(find(wanted("Harbour", "The Gulls", "Demos", 150)), "?");
  EXPECT_EQ(find(wanted("Cancion", "José & Ana", "Unplugged")), "?");
  EXPECT_EQ(find(wanted("Cancion", "José & Ana", "Añoranza", 130)), "?");
  EXPECT_EQ(find(wanted("Allegro", "Quartet", "Sonatas", 0, 9)), "?");
}

TEST_F(ImportMatching, DoesNotTakeALiveAlbumsSongForTheOriginal) {
  EXPECT_EQ(find(wanted("Rust - Remastered 2009", "The Gulls")), "?");
  EXPECT_EQ(find(wanted("Rust", "The Gulls", "Studio", 180)), "?");
  EXPECT_EQ(find(wanted("Rust", "The Gulls", "Live at Leeds")), "concert");
  EXPECT_EQ(find(wanted("Rust", "The Gulls", "Live in Lima")), "?");
  EXPECT_EQ(find(wanted("Rust", "The Gulls", "The Live Box", 180)), "concert");
  for (const char* album : {"One Night Only [Live]", "For You Live", "Live: My Way"})
    EXPECT_EQ(find(wanted("Ferry", "Heron", album)), "?") << album;
  for (const char* album : {"Long Live the Tide", "Live Through Winter", "A Place to Live"})
    EXPECT_EQ(find(wanted("Ferry", "Heron", album)), "ferry") << album;
  EXPECT_EQ(find(wanted("Tide", "The Gulls", "Unplugged", 150)), "?");
}

TEST_F(ImportMatching, ABareTitleDoesNotDecideAgainstARemaster) {
  EXPECT_EQ(find(wanted("Tide", "The Gulls")), "?");
  EXPECT_EQ(find(wanted("Tide - 2009 Remaster", "The Gulls")), "remaster");
  EXPECT_EQ(find(wanted("Tide", "The Gulls", "Studio")), "remaster");
}

TEST_F(ImportMatching, AGenericTitleMatchesOnlyOnItsAlbum) {
  EXPECT_EQ(find(wanted("Intro", "The Gulls", "Second", 60, 1)), "?");
  EXPECT_EQ(find(wanted("Allegro", "Quartet", "Symphonies", 300)), "?");
  EXPECT_EQ(find(wanted("Intro", "The Gulls", "Studio", 60, 1)), "intro");
}

TEST_F(ImportMatching, DecidesByAlbumTrackAndDurationOrNotAtAll) {
  EXPECT_EQ(find(wanted("Harbour", "The Gulls")), "?");
  EXPECT_EQ(find(wanted("Harbour", "The Gulls", "Hits", 200)), "?");
  EXPECT_EQ(find(wanted("Harbour", "The Gulls", "Hits", 261)), "live");
  EXPECT_EQ(find(wanted("Harbour", "The Gulls", "Best Of", 206)), "best");
  EXPECT_EQ(find(wanted("Allegro", "Quartet", "Sonatas")), "?");
  EXPECT_EQ(find(wanted("Allegro", "Quartet", "Sonatas", 0, 5)), "fifth");
  EXPECT_EQ(find(wanted("Allegro", "Haydn", "Sonatas", 300, 1)), "first");
}

TEST_F(ImportMatching, PrefersHashPathAndRecordingIdToNames) {
  auto track = wanted("Cancion", "José & Ana", "Best Of");
  track.musicbrainz_recording = "MBID-1";
  EXPECT_EQ(find(track), "best");
  track.path = "D:\\Music\\gulls\\stage\\07.mp3";
  EXPECT_EQ(find(track), "live");
  track.sha256 = core::sha256("file fifth");
  EXPECT_EQ(find(track), "fifth");
}

TEST_F(ImportMatching, DistrustsAPathThatTheRestContradicts) {
  auto track = wanted("Other", "Other", "Other", 300);
  for (const char* path : {"/music/Other/CD1/01.mp3", "/music/Gulls/Stage/07.mp3"}) {
    track.path = path;
    EXPECT_EQ(find(track), "") << path;
  }
}

TEST_F(ImportMatching, WantsAHashOnlyIfItCouldChangeTheResult) {
  auto track = wanted("Harbour", "The Gulls", "Studio");
  for (const auto& [size, wants] : std::map<std::uint64_t, bool>{{7, false}, {1000, false}, {1004, true}}) {
    track.size = size;
    EXPECT_EQ(index_.find(track, core::ItemKind::kSong).wants_hash, wants) << size;
  }
}

TEST_F(ImportMatching, ReadsNamesAsSpotifyWritesThem) {
  EXPECT_EQ(find(wanted("Pier (with Vole)", "Heron", "Gravel", 218)), "pier");
  EXPECT_EQ(find(wanted("Pier", "Otter")), "pier");
  EXPECT_EQ(find(wanted("Pier", "Heron & Stoat", "Duets")), "?");
  for (const char* title : {"Lantern", "Lantern - From \"Some Film\"", "Lantern - 2009 - Remaster"})
    EXPECT_EQ(find(wanted(title, "Heron")), "lantern") << title;
  for (const char* title : {"Lantern - 2009", "Lantern - Radio Edit"})
    EXPECT_EQ(find(wanted(title, "Heron")), "?") << title;
  EXPECT_EQ(find(wanted("Rust - Live", "The Gulls", "Live at Leeds")), "concert");
}

TEST_F(ImportMatching, TakesTheOnlySongOfItsNameUnlessItsLengthDisagrees) {
  EXPECT_EQ(find(wanted("Ferry", "Heron", "The Best of Heron")), "ferry");
  auto track = wanted("Ferry", "Heron", "Debut");
  EXPECT_EQ(find(track), "ferry");
  track.streamed_ms = 100'000;
  EXPECT_EQ(find(track), "ferry");
  track.streamed_whole = true;
  EXPECT_EQ(find(track), "?");
  track = wanted("Lantern", "Heron");
  track.streamed_ms = 180'000;
  EXPECT_EQ(find(track), "?");
  track = wanted("Tide", "The Gulls");
  track.streamed_ms = 150'400;
  EXPECT_EQ(find(track), "remaster");
}

TEST_F(ImportMatching, KnowsAFileWhoseSubtitleTheServerAppended) {
  auto track = wanted("Harbour (Live)", "The Gulls", "On Stage (Japan)", 260);
  track.size = 1002;
  EXPECT_EQ(find(track), "live");
}

TEST_F(ImportMatching, DoubtsASongOnAnotherAlbumThatLacksTheGuest) {
  EXPECT_EQ(find(wanted("Lantern (feat. Stoat)", "Heron", "Duets")), "?");
  EXPECT_EQ(find(wanted("Pier (with Stoat)", "Heron", "Duets")), "?");
  EXPECT_EQ(find(wanted("Pier (with Stoat & Vole) - Remastered", "Heron", "Duets")), "pier");
  EXPECT_EQ(find(wanted("Lantern (feat. Stoat)", "Heron", "Duets", 120)), "lantern");
  EXPECT_EQ(find(wanted("Lantern (feat. Stoat)", "Heron", "STAY.LIVE.NOW")), "lantern");
}

TEST_F(ImportMatching, KnowsConcertsAndRemakesByTheirNames) {
  for (const char* album : {"Heron at Carnegie Hall", "Tide World Tour", "Hits (Re-Recorded)",
                            "Debut (Heron’s Version)", "Debut (Stripped)"})
    EXPECT_EQ(find(wanted("Ferry", "Heron", album)), "?") << album;
  for (const char* album : {"At Last", "Mystery Tour", "Hall of Mirrors", "1977", "1, 2, 3"})
    EXPECT_EQ(find(wanted("Ferry", "Heron", album)), "ferry") << album;
  for (const char* title : {"Ferry (with the Lima Philharmonic)", "Ferry - From \"Some Film\" / Reprise"})
    EXPECT_EQ(find(wanted(title, "Heron")), "?") << title;
}

TEST_F(ImportMatching, WithoutALengthTakesOnlyReleasesThatReuseRecordings) {
  EXPECT_EQ(find(wanted("Reed", "Heron", "Debut")), "single");
  EXPECT_EQ(find(wanted("Weir", "Heron", "Debut")), "years");
  EXPECT_EQ(find(wanted("Lantern", "Heron", "Lantern")), "lantern");
  EXPECT_EQ(find(wanted("Ferry", "Heron", "Hits 1962-1966")), "?");
  for (const char* album : {"Debut", "Golden Hits"}) {
    auto track = wanted("Lantern", "Heron", album);
    EXPECT_EQ(find(track), "?") << album;
    track.streamed_ms = 60'000;
    EXPECT_EQ(find(track), "?") << album;
    track.streamed_ms = 121'000;
    EXPECT_EQ(find(track), "lantern") << album;
  }
}

TEST_F(ImportMatching, DoubtsWhatMayBeALaterDuet) {
  EXPECT_EQ(find(wanted("Sedge", "Heron", "Debut")), "?");
  EXPECT_EQ(find(wanted("Marsh", "Heron", "Debut")), "?");
  EXPECT_EQ(find(wanted("Marsh", "Heron", "Debut", 160)), "joint");
  auto single = wanted("Sedge", "Heron", "Sedge");
  EXPECT_EQ(find(single), "featured");
  single.streamed_ms = 100'000;
  EXPECT_EQ(find(single), "?");
}

TEST_F(ImportMatching, NeedsALengthForWhatMayBeAConcert) {
  for (const char* album : {"On Stage", "Lima 5/8/77", "Lima, May 8th, 1977"})
    EXPECT_EQ(find(wanted("Ferry", "Heron", album)), "?") << album;
  EXPECT_EQ(find(wanted("Eddy", "Heron")), "?");
  EXPECT_EQ(find(wanted("Eddy", "Heron", "", 220)), "dated");
}

TEST_F(ImportMatching, TellsEditionsOfAnAlbumFromItsVersions) {
  for (const char* album : {"Delta", "Delta EP", "Delta: Deluxe Edition"})
    EXPECT_EQ(find(wanted("Mist", "Heron", album)), "night") << album;
  auto track = wanted("Mist", "Heron", "Delta (Day)");
  track.streamed_ms = 230'000;
  EXPECT_EQ(find(track), "?");
}

TEST_F(ImportMatching, ReadsAVersionAfterTheGuests) {
  EXPECT_EQ(find(wanted("Pier (feat. Vole - Club Mix)", "Heron", "Gravel")), "?");
  EXPECT_EQ(find(wanted("Pier (feat. Vole - Original Mix)", "Heron", "Gravel")), "pier");
}

TEST_F(ImportMatching, ASongWithoutAnAlbumMayBeAnyVersion) {
  EXPECT_EQ(find(wanted("Shoal", "Heron")), "loose");
  EXPECT_EQ(find(wanted("Shoal", "Heron", "Debut", 274)), "loose");
  EXPECT_EQ(find(wanted("Shoal", "Heron", "Golden Hits")), "?");
  EXPECT_EQ(find(wanted("Shoal (feat. Stoat)", "Heron", "Duets")), "?");
  auto track = wanted("Shoal", "Heron", "Debut");
  EXPECT_EQ(find(track), "loose");
  track.streamed_ms = 220'000;
  EXPECT_EQ(find(track), "?");
  track.streamed_ms = 267'000;
  EXPECT_EQ(find(track), "loose");
}

TEST_F(ImportMatching, DoubtsALaterMixOfTheSameLength) {
  EXPECT_EQ(find(wanted("Brook - Remastered 2009", "Heron", "Delta", 185)), "?");
  EXPECT_EQ(find(wanted("Brook - 2019 Mix", "Heron", "Delta")), "mixed");
  EXPECT_EQ(find(wanted("Harbour - 2019 Stereo Mix", "The Gulls", "Studio", 200)), "?");
}

TEST_F(ImportMatching, DoubtsAnotherLengthEvenOnTheSameAlbum) {
  EXPECT_EQ(find(wanted("Lantern (feat. Stoat)", "Heron", "STAY.LIVE.NOW", 127)), "?");
  EXPECT_EQ(find(wanted("Lantern", "Heron", "STAY.LIVE.NOW", 127)), "lantern");
  auto track = wanted("Lantern", "Heron", "STAY.LIVE.NOW");
  track.streamed_ms = 180'000;
  EXPECT_EQ(find(track), "?");
  track.streamed_ms = 90'000;
  EXPECT_EQ(find(track), "lantern");
  track.streamed_whole = true;
  EXPECT_EQ(find(track), "?");
}

}  // namespace
}  // namespace kadenza::rules::importing
