// SPDX-License-Identifier: AGPL-3.0-or-later
#include <chrono>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "folder_fixture.hpp"
#include "services/library/song_store.hpp"

namespace kadenza::services::folders {
namespace {

namespace fs = std::filesystem;
using namespace std::literals;
using core::Errc;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Key;
using ::testing::Pair;
using ::testing::StartsWith;
using State = FolderProgress::State;

/// 64 by 64 black pixels.
constexpr auto kPng =
    "\x89\x50\x4E\x47\x0D\x0A\x1A\x0A\x00\x00\x00\x0D\x49\x48\x44\x52\x00\x00\x00\x40\x00\x00\x00\x40"
    "\x01\x00\x00\x00\x00\x82\x12\x4C\x73\x00\x00\x00\x0F\x49\x44\x41\x54\x78\xDA\x63\x60\x18\x05\xA3"
    "\x80\x7C\x00\x00\x02\x40\x00\x01\xE0\x4D\x1D\x44\x00\x00\x00\x00\x49\x45\x4E\x44\xAE\x42\x60\x82"sv;

using FolderScan = FolderFixture;

TEST_F(FolderScan, ReadsANewFolderInPlace) {
  const auto one = write_album("Ana/One", "One");
  write_album("Ana/Two", "Two", 1);
  write("Ana/One/rip.log", "log");
  EXPECT_EQ(add(), (Counts{{"added", 3}}));
  EXPECT_EQ(folder().progress().state, State::kIdle);
  EXPECT_THAT(titles(), ElementsAre("One 1", "One 2", "Two 1"));
  EXPECT_EQ(song("One 2").owner, "admin");
  EXPECT_TRUE(plays("One 2", one[1]));
  EXPECT_EQ(library_->songs().used_bytes(), 0U);
  EXPECT_EQ(coverage(), (Counts{{"pending", 4}}));
}

TEST_F(FolderScan, ReadsUnchangedFilesOnlyInAFullScan) {
  write_album("One", "One");
  add();
  const auto before = songs();
  EXPECT_THAT(scan(), IsEmpty());
  restart();
  EXPECT_THAT(scan(), IsEmpty());
  EXPECT_EQ(folder().progress().completed_counts.files, 0U);
  EXPECT_EQ(scan(music_, true), (Counts{{"existing", 2}}));
  EXPECT_EQ(songs(), before);
}

TEST_F(FolderScan, ARetagKeepsTheIdAndCorrectionsOfOtherFields) {
  const auto retagged = write_album("One", "One")[0].with("TIT2", "Renamed");
  add();
  const auto id = song("One 1").id;
  correct("One 1", {{"year", "1999"}});
  write("One/01.mp3", retagged);
  EXPECT_EQ(scan(), (Counts{{"updated", 1}}));
  EXPECT_THAT(titles(), ElementsAre("One 2", "Renamed"));
  EXPECT_EQ(song("Renamed").id, id);
  EXPECT_EQ(song("Renamed").tags.year, 1999);
  EXPECT_TRUE(plays("Renamed", retagged));
}

TEST_F(FolderScan, AMovedAlbumPlaysFromItsNewPlace) {
  const auto one = write_album("Ana/One", "One");
  add();
  move("Ana/One", "Elsewhere");
  EXPECT_EQ(scan(), (Counts{{"moved", 2}}));
  EXPECT_TRUE(plays("One 1", one[0]));
  EXPECT_THAT(missing(), IsEmpty());
  EXPECT_THAT(files(), ElementsAre(Key("Elsewhere/01.mp3"), Key("Elsewhere/02.mp3")));
}

TEST_F(FolderScan, NoticesChangesOfFilesThatACrashKeptOffTheList) {
  write_album("One", "One", 1);
  add();
  std::map<std::string, Tune> tunes;
  for (const std::string path : {"One/deleted", "One/emptied", "One/moved", "One/overwritten", "One/retagged",
                                 "One/untouched", "Two/deleted"}) {
    const Tune tune{1000 + tunes.size(), path, "Ana", "Unlisted"};
    tunes.emplace(path, tune);
    const auto file = folder().state().file(path + ".mp3");
    write(file.path, tune);
    must(must(library_->referenced_songs().open(file, admin_.key(), kNoDeadline))->add({}, kNoDeadline));
  }
  stop();
  erase("One/deleted.mp3");
  erase("Two");
  write("One/emptied.mp3", "");
  write("One/overwritten.mp3", Tune{2000, "Other"});
  erase("One/moved.mp3");
  tunes["One/moved"] = tunes["One/moved"].with("TCON", "Folk");
  write("Three/moved.mp3", tunes["One/moved"]);
  tunes["One/retagged"] = tunes["One/retagged"].with("TCON", "Folk");
  write("One/retagged.mp3", tunes["One/retagged"]);
  start();
  scan();
  for (const auto& [title, tune] : tunes) (void)plays(title, tune);  // only a read reveals the references
  for (int pass = 0; pass < 3; ++pass) scan();
  EXPECT_THAT(missing(), ElementsAre("One/deleted", "One/emptied", "One/overwritten", "Two/deleted"));
  for (const char* title : {"One/moved", "One/retagged", "One/untouched"})
    EXPECT_TRUE(plays(title, tunes[title])) << title;
}

TEST_F(FolderScan, AMoveWithARetagKeepsTheId) {
  const auto retagged = write_album("One", "One", 1)[0].with("TIT2", "Renamed").with("TALB", "Uno");
  add();
  const auto id = song("One 1").id;
  erase("One");
  write("Uno/Renamed.mp3", retagged);
  EXPECT_EQ(scan(), (Counts{{"moved", 1}}));
  EXPECT_THAT(titles(), ElementsAre("Renamed"));
  EXPECT_EQ(song("Renamed").id, id);
  EXPECT_TRUE(plays("Renamed", retagged));
}

TEST_F(FolderScan, TheSongOfADeletedFileIsMissingUntilTheFileReturns) {
  const auto one = write_album("One", "One");
  add();
  erase("One/02.mp3");
  EXPECT_EQ(scan(), (Counts{{"deleted", 1}}));
  EXPECT_THAT(missing(), ElementsAre("One 2"));
  EXPECT_EQ(coverage(), (Counts{{"pending", 1}, {"missing", 1}}));
  write("One/02.mp3", one[1]);
  scan();
  EXPECT_THAT(missing(), IsEmpty());
  EXPECT_TRUE(plays("One 2", one[1]));
}

TEST_F(FolderScan, PruneRemovesMissingSongsButNotMovedOnes) {
  write_album("One", "One");
  write_album("Two", "Two");
  add();
  erase("Two");
  move("One", "Elsewhere");
  EXPECT_EQ(prune({.dry_run = true}).removed, 2U);
  EXPECT_THAT(missing(), ElementsAre("Two 1", "Two 2"));
  EXPECT_EQ(prune().removed, 2U);
  EXPECT_THAT(titles(), ElementsAre("One 1", "One 2"));
  EXPECT_EQ(coverage(), (Counts{{"pending", 2}}));
}

TEST_F(FolderScan, ADamagedFileIsPrunedAndBringsItsSongBackWhenRepaired) {
  const auto one = write_album("One", "One");
  add();
  const auto id = song("One 2").id;
  write("One/02.mp3", "damaged");
  EXPECT_THAT(titles_of(prune().songs), ElementsAre("One 2"));
  EXPECT_THAT(titles(), ElementsAre("One 1"));
  write("One/02.mp3", one[1]);
  scan();
  EXPECT_EQ(song("One 2").id, id);
  EXPECT_TRUE(plays("One 2", one[1]));
}

TEST_F(FolderScan, AFolderThatIsAddedAgainBringsBackOnlyTheSongsThatWerePruned) {
  write_album("One", "One");
  add();
  must(service_->remove(music_, false));
  EXPECT_EQ(prune({.all = true}).removed, 2U);
  const auto two = write_album("Two", "Two");
  must(library_->editor()->correct({upload(two[0]).id, core::Correction::Remove(), admin_}, kNoDeadline));
  add();
  EXPECT_THAT(titles(), ElementsAre("One 1", "One 2", "Two 2"));
}

TEST_F(FolderScan, PruneTakesStoredFilesOnlyOnRequestAndLeavesUploadedSongs) {
  const auto one = write_album("One", "One", 3);
  upload(one[0], "uploader");
  upload(one[1]);
  add();
  erase("One/01.mp3");
  erase("One/02.mp3");
  EXPECT_EQ(prune().kept, 2U);
  EXPECT_EQ(coverage(), (Counts{{"pending", 1}, {"deleted", 2}}));
  EXPECT_THAT(prune({.all = true}).warnings,
              ::testing::UnorderedElementsAre(HasSubstr("another account"), HasSubstr("uploaded")));
  EXPECT_THAT(titles(), ElementsAre("One 1", "One 2", "One 3"));
  EXPECT_EQ(coverage(), (Counts{{"pending", 1}}));
}

TEST_F(FolderScan, TwoFilesMaySwapTheirNames) {
  const auto one = write_album("One", "One");
  add();
  const auto first = song("One 1").id;
  move("One/01.mp3", "One/swap");
  move("One/02.mp3", "One/01.mp3");
  move("One/swap", "One/02.mp3");
  scan();
  EXPECT_THAT(titles(), ElementsAre("One 1", "One 2"));
  EXPECT_EQ(song("One 1").id, first);
  EXPECT_TRUE(plays("One 1", one[0]));
  EXPECT_TRUE(plays("One 2", one[1]));
  EXPECT_THAT(missing(), IsEmpty());
  EXPECT_EQ(prune({.all = true}).removed, 0U);
}

TEST_F(FolderScan, TwoFilesMaySwapTheirContents) {
  const auto one = write_album("One", "One");
  add();
  const auto first = song("One 1").id;
  write("One/01.mp3", one[1]);
  write("One/02.mp3", one[0]);
  scan();
  EXPECT_EQ(song("One 1").id, first);
  EXPECT_TRUE(plays("One 1", one[0]));
  EXPECT_TRUE(plays("One 2", one[1]));
  EXPECT_THAT(missing(), IsEmpty());

  write("One/02.mp3", "damaged");
  EXPECT_THAT(titles_of(prune().songs), ElementsAre("One 1"));
}

TEST_F(FolderScan, ACopyIsTheSameSongAndOutlivesTheOriginal) {
  const auto one = write_album("One", "One");
  add();
  write("Spare/01.mp3", one[0]);
  EXPECT_EQ(scan(), (Counts{{"existing", 1}}));
  EXPECT_THAT(titles(), ElementsAre("One 1", "One 2"));
  erase("One/01.mp3");
  EXPECT_THAT(scan(), IsEmpty());
  EXPECT_THAT(missing(), IsEmpty());
  EXPECT_TRUE(plays("One 1", one[0]));
}

TEST_F(FolderScan, ACopyWithOtherTagsTakesOverFromADeletedFile) {
  const auto original = write_album("One", "One")[0];
  const auto spare = original.with("TDRC", "2001");
  write("Spare/01.mp3", spare);
  add();
  EXPECT_THAT(titles(), ElementsAre("One 1", "One 2"));
  const auto id = song("One 1").id;
  const bool uses_original = plays("One 1", original);
  erase(uses_original ? "One/01.mp3" : "Spare/01.mp3");
  scan();
  time_.advance(10s);  // the scan that reads the copy comes unasked
  run_until([&] { return plays("One 1", uses_original ? spare : original); });
  EXPECT_EQ(song("One 1").id, id);
}

TEST_F(FolderScan, ACopyInAnotherFolderIsNoRetagAndKeepsTheSongFromAPrune) {
  const auto other = home_.path() / "Other";
  write(other / "One/01.mp3", write_album("One", "One", 1)[0].with("TDRC", "2005"));
  add();
  correct("One 1", {{"year", "1999"}});
  EXPECT_EQ(add({.path = other}), (Counts{{"existing", 1}}));
  scan(music_, true);
  scan(other, true);
  EXPECT_EQ(song("One 1").tags.year, 1999);
  must(service_->remove(music_, false));
  const auto pruned = prune({.dry_run = true});
  EXPECT_EQ(pruned.removed, 0U);
  EXPECT_EQ(pruned.kept, 0U);
}

TEST_F(FolderScan, EditionsWithEqualTagsStayApartButTheirCopiesDoNot) {
  write_album("Original/One", "One");
  write_album("Japan/One", "One");
  fs::copy(music_ / "Japan", music_ / "Spare", fs::copy_options::recursive);
  EXPECT_EQ(add(), (Counts{{"added", 4}, {"existing", 2}}));
  const auto albums = must(library_->albums({}, kNoDeadline)).items;
  ASSERT_EQ(albums.size(), 2U);
  for (const auto& album : albums) {
    EXPECT_EQ(album.artist, "Ana");
    EXPECT_EQ(album.title, "One");
    EXPECT_EQ(album.year, 0);
    EXPECT_THAT(titles_of(must(library_->album(album.id, kNoDeadline)).songs), ElementsAre("One 1", "One 2"));
  }
}

TEST_F(FolderScan, AFileThatWasRetaggedAfterItsUploadBecomesTheSongsFile) {
  const Tune uploaded{1, "One 1", "Ana", "One", 1};
  const auto id = upload(uploaded).id;
  const auto retagged = uploaded.with("TCON", "Folk");
  write("One/01.mp3", retagged);
  EXPECT_EQ(add(), (Counts{{"updated", 1}}));
  EXPECT_EQ(song("One 1").id, id);
  EXPECT_THAT(song("One 1").tags.genres, ElementsAre("Folk"));
  EXPECT_TRUE(plays("One 1", retagged));
  EXPECT_EQ(coverage(), (Counts{{"pending", 1}}));
}

TEST_F(FolderScan, AnOfflineFolderLosesNothing) {
  const auto one = write_album("One", "One");
  add();
  const auto unplugged = home_.path() / "unplugged";
  fs::rename(music_, unplugged);
  for (const auto* how : {"missing", "empty"}) {
    SCOPED_TRACE(how);
    EXPECT_THAT(scan(), IsEmpty());
    EXPECT_EQ(folder().progress().state, State::kOffline);
    const auto pruned = await(service_->prune(music_, true, false));
    ASSERT_FALSE(pruned);
    EXPECT_EQ(pruned.error().code, Errc::kConflict);
    EXPECT_THAT(missing(), IsEmpty());
    EXPECT_EQ(coverage(), (Counts{{"pending", 2}}));
    fs::create_directory(music_);
  }
  fs::rename(unplugged, music_);
  EXPECT_THAT(scan(), IsEmpty());
  EXPECT_EQ(folder().progress().state, State::kIdle);
  EXPECT_TRUE(plays("One 1", one[0]));
}

TEST_F(FolderScan, ExcludedAndHiddenFilesAreNeitherReadNorCounted) {
  write_album("One", "One", 1);
  write_album("Demos", "Demos", 1);
  write_album(".trash", "Trash", 1);
  write_album("Private/Diary", "Diary", 1);
  write("Private/.ndignore", "");
  EXPECT_EQ(add({.exclude = Names{"Demos"}}), (Counts{{"added", 1}}));
  EXPECT_THAT(files(), ElementsAre(Key("One/01.mp3"), Key("Private/.ndignore")));

  EXPECT_EQ(add({.exclude = Names{"One"}}), (Counts{{"added", 1}, {"deleted", 1}}));
  EXPECT_THAT(titles(), ElementsAre("Demos 1", "One 1"));
  EXPECT_THAT(missing(), ElementsAre("One 1"));
}

TEST_F(FolderScan, ARefusedFileHasAReasonAndIsReadAgainOnlyWhenItChanges) {
  write_album("One", "One", 1);
  write("broken.mp3", "not audio");
  EXPECT_EQ(add(), (Counts{{"added", 1}, {"refused", 1}}));
  const auto broken = files().at("broken.mp3");
  EXPECT_EQ(broken.coverage, Coverage::kPending);
  EXPECT_THAT(broken.reason, HasSubstr("format"));
  EXPECT_THAT(scan(), IsEmpty());
  write("broken.mp3", Tune{99, "Mended"});
  EXPECT_EQ(scan(), (Counts{{"added", 1}}));
  EXPECT_EQ(coverage(), (Counts{{"pending", 2}}));
}

TEST_F(FolderScan, AFileWithoutTagsIsRefusedUntilGuessingIsAllowed) {
  write("Ben/Two/01 Dusk.mp3", Tune{.artist = ""});
  EXPECT_EQ(add({.guess = false}), (Counts{{"refused", 1}}));
  EXPECT_EQ(add({.guess = true}), (Counts{{"added", 1}}));
  EXPECT_EQ(song("Dusk").tags.artist, "Ben");
}

TEST_F(FolderScan, AFileIsLeftAloneWhileItIsOpenForWriting) {
  write_album("One", "One", 1);
  const Tune slow{99, "Slow"};
  const auto bytes = slow.bytes();
  std::ofstream writer(music_ / "slow.mp3", std::ios::binary);
  writer << bytes.substr(0, bytes.size() / 2) << std::flush;
  EXPECT_EQ(add(), (Counts{{"added", 1}, {"unsettled", 1}}));
  writer << bytes.substr(bytes.size() / 2);
  writer.close();
  EXPECT_EQ(scan(), (Counts{{"added", 1}}));
  EXPECT_TRUE(plays("Slow", slow));
}

TEST_F(FolderScan, AppliesLyricsAndCoversThatComeLater) {
  write_album("Ana/One", "One");
  add();
  write("Ana/One/01.lrc", "[00:01.00]later");
  write("Ana/One/cover.png", kPng);
  scan();
  EXPECT_THAT(must(library_->lyrics(song("One 1").id, kNoDeadline)), HasSubstr("later"));
  const auto cover = must(library_->cover(song("One 2").id, 0, kNoDeadline)).bytes;
  EXPECT_EQ(std::string(cover.begin(), cover.end()), kPng);

  erase("Ana/One/01.lrc");
  erase("Ana/One/cover.png");
  scan();
  EXPECT_FALSE(song("One 1").lyrics);
  EXPECT_FALSE(song("One 2").cover);
  write("Ana/One/cover.png", kPng);
  scan();
  EXPECT_TRUE(song("One 2").cover);
}

TEST_F(FolderScan, AStrayFileInAnEmptyMountPointDeletesNothing) {
  write_album("One", "One", 3);
  add({.exclude = Names{"Incoming"}});
  fs::rename(music_, home_.path() / "unplugged");
  for (const auto* stray : {"Incoming/new.mp3", "new.mp3"}) {
    write(stray, Tune{99, "Stray"});
    EXPECT_THAT(scan(), IsEmpty());
    EXPECT_EQ(folder().progress().state, State::kOffline);
  }
  EXPECT_EQ(scan(music_, true), (Counts{{"added", 1}, {"deleted", 3}}));
}

TEST_F(FolderScan, AFullScanAcceptsThatOnlyExcludedMusicIsLeft) {
  write_album("One", "One", 3);
  write("Incoming/new.mp3", Tune{99, "Stray"});
  add({.exclude = Names{"Incoming"}});
  fs::remove_all(music_ / "One");
  EXPECT_THAT(scan(), IsEmpty());
  EXPECT_EQ(scan(music_, true), (Counts{{"deleted", 3}}));
}

TEST_F(FolderScan, StarsAndEntriesPassToARetaggedCopyAndAPruneNamesTheRest) {
  const auto one = write_album("One", "One", 3);
  add();
  core::PlaylistEdit mix;
  mix.name = "Mix";
  for (const auto* title : {"One 1", "One 2"}) {
    mix.add.push_back(song(title).id);
    must(listeners_->mark(admin_, {{core::ItemRef::of(mix.add.back()), true, {}, {}}}, kNoDeadline));
  }
  must(listeners_->create_playlist(admin_, mix, kNoDeadline));
  write("Uno/01.mp3", one[0].with("TALB", "Uno").with("TIT2", "Copy"));
  EXPECT_EQ(scan(), (Counts{{"added", 1}}));
  erase("One");
  scan();
  EXPECT_THAT(playlists(), ElementsAre(Pair("Mix", ElementsAre("Copy", "One 2"))));

  const auto pruned = prune();
  EXPECT_EQ(pruned.removed, 3U);
  ASSERT_EQ(pruned.in_use.size(), 1U);
  EXPECT_EQ(pruned.in_use[0].song.tags.title, "One 2");
  EXPECT_EQ(pruned.in_use[0].stars, 1U);
  EXPECT_EQ(pruned.in_use[0].playlist_entries, 1U);
  EXPECT_THAT(titles_of(must(listeners_->select(admin_, {}, kNoDeadline)).songs), ElementsAre("Copy"));
}

TEST_F(FolderScan, ARetagOfARemovedSongIsAppliedWhenItIsRestored) {
  const auto tune = write_album("One", "One")[0];
  const auto id = upload(tune).id;
  add();
  must(library_->editor()->correct({id, core::Correction::Remove(), admin_}, kNoDeadline));
  for (const auto* title : {"First", "Second"}) {
    write("One/01.mp3", tune.with("TIT2", title));
    scan();
  }
  must(library_->editor()->correct({id, core::Correction::Restore(), admin_}, kNoDeadline));
  scan();
  EXPECT_EQ(song("Second").id, id);
  EXPECT_TRUE(plays("Second", tune.with("TIT2", "Second")));
}

TEST_F(FolderScan, ImportsPlaylistsOnceAndLeavesThoseOfAnExport) {
  write_album("Ana/One", "One");
  write("Mix.m3u", "Ana/One/02.mp3\nANA\\one\\01.MP3\nAna/Two/01.mp3\n");
  write("Export/personal-data.json", "{}");
  write("Export/Exported.m3u8", "../Ana/One/01.mp3\n");
  add();
  EXPECT_THAT(playlists(), ElementsAre(Pair("Mix", ElementsAre("One 2", "One 1"))));
  write_album("Ana/Two", "Two", 1);
  scan();
  EXPECT_THAT(playlists(), ElementsAre(Pair("Mix", ElementsAre("One 2", "One 1", "Two 1"))));
}

TEST_F(FolderScan, FollowsNoLinkIntoALoopOrTheDataFolder) {
  write_album("One", "One");
  fs::create_directory_symlink(music_, music_ / "loop");
  write(home_.path() / "public.lrc", "[00:01.00]public");
  write(folder_.path() / "secret.lrc", "[00:01.00]secret");
  fs::create_symlink(home_.path() / "public.lrc", music_ / "One/01.lrc");
  fs::create_symlink(folder_.path() / "secret.lrc", music_ / "One/02.lrc");
  EXPECT_EQ(add(), (Counts{{"added", 2}}));
  EXPECT_TRUE(song("One 1").lyrics);
  EXPECT_FALSE(song("One 2").lyrics);
}

TEST_F(FolderScan, ReadsAFileWhoseNameIsNotUtf8) {
  const Tune latin{1, "Latin"};
  write("caf\xE9.mp3", latin);
  EXPECT_EQ(add(), (Counts{{"added", 1}}));
  EXPECT_TRUE(plays("Latin", latin));
  EXPECT_THAT(files(), ElementsAre(Key(StartsWith("caf"))));
}

TEST_F(FolderScan, AConfiguredFolderComesAndGoesWithTheSetting) {
  write_album("One", "One", 1);
  restart({music_});
  run_until([&] { return titles() == Names{"One 1"}; });
  const auto removed = await(service_->remove(music_, false));
  ASSERT_FALSE(removed);
  EXPECT_EQ(removed.error().detail.id(), "folder_configured");
  scan();
  restart();
  EXPECT_FALSE(service_->select(music_));
  run_until([&] { return missing() == Names{"One 1"}; });
}

TEST_F(FolderScan, AConfiguredFolderContinuesAtItsRenamedPath) {
  const auto tunes = write_album("One", "One", 1);
  restart({music_});
  scan();
  const auto id = folder().state().settings.id;
  const Path renamed = home_.path() / "Renamed", other = home_.path() / "Other";
  stop();
  std::filesystem::rename(music_, renamed);
  std::filesystem::create_directory(other);
  start({renamed, other});
  scan(renamed);
  add({.path = other, .exclude = Names{"Private"}});
  EXPECT_EQ(await(service_->add({.path = other, .id = id})).error().detail.id(), "folder_id_in_use");

  add({.path = renamed, .id = id});
  restart({renamed});
  EXPECT_EQ(folder(renamed).state().settings.id, id);
  scan(renamed);
  EXPECT_TRUE(plays("One 1", tunes.front()));
}

}  // namespace
}  // namespace kadenza::services::folders
