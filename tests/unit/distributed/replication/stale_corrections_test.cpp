// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/attachments.hpp"
#include "core/holds.hpp"
#include "core/sha256.hpp"
#include "services/library/editing/conflicts.hpp"
#include "services/library/editing/editor.hpp"
#include "services/library/editing/filed_upload.hpp"
#include "services/library/editing/maintenance.hpp"
#include "sim/library_checks.hpp"
#include "sim/library_world.hpp"

namespace kadenza {
namespace {

using core::Correction;
using core::Result;
using core::Song;
using core::Task;
using services::library::Bytes;
using services::library::Editing;
using namespace std::chrono_literals;

/// Five members with R = 3 and W = 2. A split leaves hosts 0 to 2 on the left and the others on the right.
class StaleCorrections : public ::testing::Test {
 protected:
  static constexpr std::size_t kLeft = 0, kRight = 4;
  /// The simulated clocks differ by less, so writes that are this far apart have an order.
  static constexpr auto kClockSpread = 61s;

  StaleCorrections() {
    for (auto& host : world_.hosts()) host.disk.on_removed = {};
    world_.form();
  }

  static Bytes file(std::uint64_t version) {
    return sim::pretended_audio("Intro", "Band", "Live", version, 2000);
  }

  void split(std::size_t first_on_the_right = 3) {
    for (std::size_t i = 0; i < world_.hosts().size(); ++i)
      world_.network().set_group(world_.hosts()[i].address, i < first_on_the_right ? 0 : 1);
    world_.network().cut(0, 1);
    world_.network().cut(1, 0);
    world_.run_for(1min);
  }
  void settle() {
    world_.network().heal();
    world_.run_for(1min);
    for (int i = 0; i < 100 && sim::what_is_missing(world_); ++i) world_.run_for(5s);
    EXPECT_EQ(sim::what_is_missing(world_), std::nullopt);
  }

  std::shared_ptr<const Editing> editing(std::size_t host) {
    return world_.hosts()[host].running()->member().replicator()->editing();
  }
  template <class T>
  T wait(Task<T> task) {
    std::optional<T> result;
    world_.spawn([&]() -> Task<void> { result = co_await std::move(task); });
    while (!result) world_.run_for(1s);
    return std::move(*result);
  }

  static Task<Result<core::UploadOutcome>> send(std::shared_ptr<const Editing> through, Bytes audio,
                                                core::TagOverrides overrides, core::Deadline deadline) {
    auto purpose = services::library::SongStore::Purpose::upload("ana");
    KADENZA_CO_TRY(auto incoming,
                   co_await through->songs.receive(audio.size(), std::move(purpose), deadline));
    services::library::FiledUpload filed(through, std::move(incoming), "ana");
    KADENZA_CO_TRY_VOID(co_await filed.write(audio, deadline));
    co_return co_await filed.finish(std::move(overrides), deadline);
  }
  Song upload(std::size_t host, std::uint64_t version, core::TagOverrides overrides = {}) {
    world_.run_for(kClockSpread);
    return wait(send(editing(host), file(version), std::move(overrides), world_.now() + 1min)).value().song;
  }
  Result<std::vector<Song>> correct(std::size_t host, core::SongId id, decltype(Correction::change) change) {
    world_.run_for(kClockSpread);
    receipt_ = core::Receipt(false);
    Correction correction{id, std::move(change), {"ana", core::Role::kUploader}};
    correction.by.receipt = receipt_;
    services::library::Editor editor(editing(host));
    return wait(editor.correct(std::move(correction), world_.now() + 1min));
  }
  /// Two passes on every running host: one marks, the next deletes.
  void age(core::Duration elapsed) {
    for (const auto time : {elapsed, core::Duration()}) {
      for (std::size_t host = 0; host < world_.hosts().size(); ++host) {
        if (!world_.hosts()[host].running()) continue;
        EXPECT_TRUE(wait(services::library::expire_removals(*editing(host), time)));
        world_.run_for(5s);
      }
    }
  }

  Song row(const core::SongId& id) { return world_.running().front()->rows.row(id).value(); }
  std::vector<Song> songs() {
    std::vector<Song> found;
    for (const auto& [id, song] : world_.running().front()->rows.all()) {
      if (!song.attachment) found.push_back(song);
    }
    std::ranges::sort(found, {}, &Song::first_stored);
    return found;
  }
  /// Running hosts that have a record with these bytes.
  std::ptrdiff_t copies(const Bytes& bytes) {
    return std::ranges::count_if(world_.running(), [&](const sim::LibraryHost* host) {
      return std::ranges::any_of(host->disk.ids(),
                                 [&](const auto& id) { return *host->disk.audio(id) == bytes; });
    });
  }
  Song stored_everywhere() {
    auto song = upload(kLeft, 1);
    settle();
    return song;
  }

  core::Receipt receipt_;
  sim::LibraryWorld world_{7, {.hosts = 5, .retain_surplus = false}};
};

TEST_F(StaleCorrections, TheSameTrackOfTwoReleasesSurvivesAPartitionWithItsOwnCorrections) {
  split();
  const auto first = upload(kLeft, 1, {.track = 1, .year = 1999});
  const auto second = upload(kRight, 2, {.track = 1, .year = 2008});
  ASSERT_EQ(first.id, second.id);
  ASSERT_TRUE(correct(kRight, second.id, Correction::SetTags{{{"bpm", "120"}}}));
  ASSERT_TRUE(correct(kRight, second.id, Correction::Remove{}));
  settle();

  const auto both = songs();
  ASSERT_EQ(both.size(), 2U);
  EXPECT_EQ(core::as_stored(both[0]), first);
  EXPECT_FALSE(both[0].removed);
  EXPECT_EQ(both[0].tags.bpm, 0);
  EXPECT_EQ(both[1].audio, second.audio);
  EXPECT_TRUE(both[1].removed);
  EXPECT_EQ(both[1].tags.bpm, 120);
  EXPECT_TRUE(correct(kLeft, both[1].id, Correction::Restore{}));
  age(core::kRetention + 24h);  // ends the hold under the id that the second one lost
  EXPECT_EQ(copies(file(1)), 3);
  EXPECT_EQ(copies(file(2)), 3);
}

TEST_F(StaleCorrections, AStaleRowIsNotRefreshedIntoTheTrackThatHasWonItsId) {
  split();
  const auto winner = upload(kLeft, 1, {.track = 1});
  const auto loser = upload(kRight, 2, {.track = 2});
  ASSERT_EQ(winner.id, loser.id);
  settle();
  const auto refreshed = [this](const Song& stale) {
    return wait(services::library::refreshed_row(*editing(kRight), stale, world_.now() + 1min));
  };
  ASSERT_FALSE(refreshed(loser));
  EXPECT_EQ(refreshed(loser).error().code, core::Errc::kConflict);

  const auto replaced = upload(kLeft, 3, {.replace = winner.id});
  EXPECT_EQ(refreshed(winner).value().audio, replaced.audio);
}

TEST_F(StaleCorrections, AReplicaThatMissedAReplacementDoesNotFileTheOldAudioAgain) {
  const auto song = stored_everywhere();
  auto& hosts = world_.hosts();
  std::size_t stale = 0;
  while (!hosts[stale].disk.holds(song.id)) ++stale;
  const auto record = wait(editing(stale)->songs.record(song.id)).value();
  world_.network().set_group(hosts[stale].address, 1);
  world_.network().cut(0, 1);
  world_.network().cut(1, 0);
  upload((stale + 1) % hosts.size(), 2, {.replace = song.id});
  world_.network().heal();
  const auto through = editing(stale);
  EXPECT_TRUE(wait(services::library::file_again(*through, *record, song, world_.now() + 1min)));
  settle();
  ASSERT_EQ(songs().size(), 1U);
  EXPECT_EQ(songs().front().audio, core::sha256(file(2)));
}

TEST_F(StaleCorrections, AConflictsLoserIsAnAlternateThatNeverExpires) {
  split();
  const auto winner = upload(kLeft, 1);
  const auto loser = upload(kRight, 2);
  settle();
  age(2 * core::kRetention);
  EXPECT_EQ(songs(), std::vector{winner});
  EXPECT_TRUE(core::is_active_hold(row(core::Hold{winner.id}.id(loser.audio))));
  EXPECT_EQ(copies(file(2)), 3);
}

TEST_F(StaleCorrections, AFileThatIsRefiledWhileTheOtherSideReplacesItIsNoSecondSong) {
  split();
  const auto winner = upload(kRight, 1, {.track = 1});
  const auto loser = upload(kLeft, 2, {.track = 2});
  world_.run_for(1min);
  split(2);  // host 2 brings the loser to the winner's side
  world_.run_for(2min);
  ASSERT_EQ(world_.hosts()[kRight].rows.rows_with(loser.audio).size(), 2U) << "its hold and its new song";
  const auto replacement = upload(kLeft, 3, {.replace = loser.id});
  settle();
  std::vector<core::Digest> listed;
  for (const auto& song : songs()) {
    if (!song.removed) listed.push_back(song.audio);
  }
  EXPECT_EQ(listed, (std::vector{winner.audio, replacement.audio}));
  EXPECT_GE(copies(file(2)), 3);
}

TEST_F(StaleCorrections, ARemovalDoesNotHideAReplacementThatItMissed) {
  const auto song = stored_everywhere();
  split();
  upload(kLeft, 2, {.replace = song.id});
  ASSERT_TRUE(correct(kRight, song.id, Correction::Remove{}));
  settle();
  age(2 * core::kRetention);
  EXPECT_FALSE(row(song.id).removed);
  EXPECT_EQ(copies(file(2)), 3);
}

TEST_F(StaleCorrections, RemovingTheOldFileDoesNotUndoTheRemovalOfItsReplacement) {
  const auto song = stored_everywhere();
  split();
  upload(kLeft, 2, {.replace = song.id});
  ASSERT_TRUE(correct(kLeft, song.id, Correction::Remove{}));
  ASSERT_TRUE(correct(kRight, song.id, Correction::Remove{}));
  settle();
  EXPECT_TRUE(row(song.id).removed);
}

TEST_F(StaleCorrections, AnAlbumThatAPartitionMixedTakesTheMissingTracksOfBothReleases) {
  const auto of_release = [](std::string release, std::string title) {
    return core::TagOverrides{.title = std::move(title),
                              .fields = {{"musicbrainz_release", std::move(release)}}};
  };
  split();
  upload(kLeft, 1, of_release("one", "Intro"));
  upload(kRight, 2, of_release("two", "Finale"));
  settle();
  EXPECT_EQ(upload(kLeft, 3, of_release("two", "Intro")).audio, core::sha256(file(3)));
  settle();
  EXPECT_EQ(songs().size(), 3U);
}

TEST_F(StaleCorrections, ASongThatAWrongClockDatedIsRepairedAndCanBeReplaced) {
  auto& host = world_.hosts()[kLeft];
  const auto audio = std::make_shared<const Bytes>(file(1));
  core::SongRecord record{.song = {.tags = {.title = "Intro", .artist = "Band", .album = "Live"},
                                   .size = audio->size(),
                                   .audio = core::sha256(*audio),
                                   .first_stored = editing(kLeft)->clock.wall_now() + std::chrono::days(20),
                                   .owner = "ana"},
                          .chunks = sim::chunk_hashes(*audio)};
  const auto id = record.song.id = record.song.tags.song_id();
  world_.crash(host);
  host.rows.take({record.song});
  host.disk.place(std::make_shared<const core::SongRecord>(record), audio);
  world_.start(host);
  settle();
  EXPECT_EQ(copies(file(1)), 3);
  EXPECT_EQ(upload(kRight, 2, {.replace = id}).audio, core::sha256(file(2)));
}

TEST_F(StaleCorrections, ARestoreOnANodeThatMissedTheRemovalKeepsTheSong) {
  const auto song = stored_everywhere();
  split();
  ASSERT_TRUE(correct(kRight, song.id, Correction::Remove{}));
  ASSERT_TRUE(correct(kLeft, song.id, Correction::Restore{}));
  EXPECT_FALSE(receipt_.unreplicated());
  settle();
  age(core::kRetention + 24h);
  EXPECT_FALSE(row(song.id).removed);
  EXPECT_EQ(copies(file(1)), 3);
}

TEST_F(StaleCorrections, ACutOffNodeKeepsEditsAndRefusesWhatNeedsReplicas) {
  const auto song = stored_everywhere();
  upload(kLeft, 2, {.replace = song.id});
  ASSERT_TRUE(correct(kLeft, song.id, Correction::SetTags{{{"year", "1990"}}}));
  EXPECT_FALSE(receipt_.unreplicated());
  settle();
  split(kRight);
  ASSERT_TRUE(correct(kLeft, song.id, Correction::SetTags{{{"year", "1991"}}}));
  ASSERT_TRUE(correct(kLeft, song.id, Correction::Remove{}));

  ASSERT_TRUE(correct(kRight, song.id, Correction::SetTags{{{"year", "1990"}}}));
  EXPECT_TRUE(receipt_.unreplicated());
  EXPECT_EQ(correct(kRight, song.id, Correction::Restore{}).error().code, core::Errc::kUnavailable);
  EXPECT_EQ(correct(kRight, song.id, Correction::RevertAudio{}).error().code, core::Errc::kUnavailable);
  EXPECT_EQ(wait(send(editing(kRight), file(3), {.replace = song.id}, world_.now() + 1min)).error().code,
            core::Errc::kUnavailable);
  world_.crash(world_.hosts()[kRight]);
  world_.start(world_.hosts()[kRight]);
  settle();
  EXPECT_EQ(row(song.id).tags.year, 1990);
  EXPECT_TRUE(row(song.id).removed);
  EXPECT_EQ(row(song.id).audio, core::sha256(file(2)));
}

TEST_F(StaleCorrections, ARemovalOnACutOffNodeThatMissedTheRestoreTakesEffect) {
  const auto song = stored_everywhere();
  ASSERT_TRUE(correct(kLeft, song.id, Correction::Remove{}));
  settle();
  split(kRight);
  ASSERT_TRUE(correct(kLeft, song.id, Correction::Restore{}));
  ASSERT_TRUE(correct(kRight, song.id, Correction::Remove{}));
  EXPECT_TRUE(receipt_.unreplicated());
  settle();
  EXPECT_TRUE(row(song.id).removed);
}

TEST_F(StaleCorrections, TheLastReplacementWinsAndTheOthersAreRepairedFor30Days) {
  const auto song = stored_everywhere();
  split();
  upload(kLeft, 2, {.replace = song.id});
  upload(kLeft, 3, {.replace = song.id});
  upload(kRight, 4, {.replace = song.id});
  settle();
  EXPECT_EQ(row(song.id).audio, core::sha256(file(4)));

  age(core::kRetention - 24h);
  auto& replica =
      *std::ranges::find_if(world_.hosts(), [&](const auto& host) { return host.disk.holds(song.id); });
  world_.crash(replica);
  ASSERT_TRUE(world_.replace_disk(replica));
  world_.start(replica);
  settle();
  for (const auto version : {1U, 2U, 3U, 4U}) EXPECT_EQ(copies(file(version)), 3) << version;
  EXPECT_EQ(correct(kRight, song.id, Correction::RevertAudio{}).value().at(0).audio, core::sha256(file(3)));
  settle();

  age(48h);
  EXPECT_EQ(copies(file(1)) + copies(file(2)), 0);
  EXPECT_EQ(copies(file(3)), 3);
  EXPECT_EQ(copies(file(4)), 3);
}

TEST_F(StaleCorrections, ReplacingWithTheSameFileBeatsAMissedReplacement) {
  const auto song = stored_everywhere();
  split();
  upload(kLeft, 2, {.replace = song.id});
  upload(kRight, 1, {.replace = song.id});
  settle();
  EXPECT_EQ(row(song.id).audio, song.audio);
  EXPECT_EQ(copies(file(2)), 3);
}

TEST_F(StaleCorrections, UnusedCoversAreFreedOnlyWhenEveryMemberHasAnswered) {
  const auto song = stored_everywhere();
  const Bytes old_cover{1, 2, 3}, new_cover{4, 5, 6};
  ASSERT_TRUE(correct(kLeft, song.id, Correction::SetCover{old_cover}));
  age(2 * core::kRetention);
  ASSERT_TRUE(correct(kLeft, song.id, Correction::SetCover{new_cover}));
  settle();
  age(core::kRetention - 24h);
  EXPECT_EQ(copies(old_cover), 3);

  const auto id = core::attachment_id(core::sha256(old_cover));
  auto& absent =
      *std::ranges::find_if(world_.hosts(), [&](const auto& host) { return !host.disk.holds(id); });
  world_.crash(absent);
  world_.run_for(2min);
  age(48h);
  EXPECT_EQ(copies(old_cover), 3);
  world_.start(absent);
  settle();
  age(0s);
  EXPECT_EQ(copies(old_cover), 0);
  EXPECT_EQ(copies(new_cover), 3);
}

TEST_F(StaleCorrections, AReplicaThatMissedAnExpiryFreesItsCopySoonAfterItStarts) {
  const auto song = stored_everywhere();
  ASSERT_TRUE(correct(kLeft, song.id, Correction::Remove{}));
  settle();
  auto& absent =
      *std::ranges::find_if(world_.hosts(), [&](const auto& host) { return host.disk.holds(song.id); });
  world_.crash(absent);
  world_.run_for(5min);
  age(2 * core::kRetention);
  ASSERT_EQ(copies(file(1)), 0);
  world_.start(absent);
  ASSERT_EQ(copies(file(1)), 1);
  world_.run_for(4min);
  EXPECT_EQ(copies(file(1)), 0);
}

TEST_F(StaleCorrections, ARestoredSongForgetsAnArtistPictureThatWasFreed) {
  const Bytes picture{1, 2, 3};
  core::TagOverrides with_picture, restore;
  with_picture.artist_picture.emplace().bytes = picture;
  restore.restore = true;
  const auto song = upload(kLeft, 1, with_picture);
  settle();
  ASSERT_EQ(row(song.id).artist_picture, core::sha256(picture));
  ASSERT_TRUE(correct(kLeft, song.id, Correction::Remove{}));
  for (int pass = 0; pass < 2; ++pass) {  // the song, and then its picture
    settle();
    age(2 * core::kRetention);
  }
  ASSERT_EQ(copies(picture), 0);
  const auto restored = upload(kLeft, 1, restore);
  EXPECT_FALSE(restored.removed);
  EXPECT_EQ(restored.artist_picture, std::nullopt);
}

TEST_F(StaleCorrections, ACoverThatIsReusedWhileItExpiresStays) {
  const auto song = stored_everywhere();
  const Bytes cover{1, 2, 3};
  ASSERT_TRUE(correct(kLeft, song.id, Correction::SetCover{cover}));
  ASSERT_TRUE(correct(kLeft, song.id, Correction::SetCover{}));
  settle();
  const auto id = core::attachment_id(core::sha256(cover));
  std::size_t replica = 0;
  while (!world_.hosts()[replica].disk.holds(id)) ++replica;
  ASSERT_TRUE(wait(services::library::expire_removals(*editing(replica), core::kRetention)));
  settle();
  ASSERT_TRUE(core::is_expired(row(id)));

  split();
  ASSERT_TRUE(correct(kRight, song.id, Correction::SetCover{cover}));
  age(0s);
  settle();
  age(2 * core::kRetention);
  EXPECT_EQ(row(song.id).cover, core::sha256(cover));
  EXPECT_EQ(copies(cover), 3);
}

}  // namespace
}  // namespace kadenza
