// SPDX-License-Identifier: AGPL-3.0-or-later
#include <chrono>
#include <stdexcept>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "folder_fixture.hpp"
#include "services/folders/changes/audio_proof.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/changes/review.hpp"
#include "services/folders/held_files.hpp"
#include "services/library/holds/expiry_guard.hpp"
#include "services/library/local_replication.hpp"

namespace kadenza::services::folders {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;
using Proof = core::Release::Proof;

TEST(AudioProof, TrustsOnlyWhatWasRead) {
  using State = rules::ingest::AudioCheck::State;
  const core::Digest md5{{1}}, none, some{{2}}, others{{3}};
  core::Digest hashed = md5;
  hashed.bytes.back() = 1;
  struct Case {
    const char* name;
    core::Digest stream, before, after;
    State state;
    bool proved;
  };
  const std::vector<Case> cases{
      {"a retag", hashed, some, some, State::kRead, true},
      {"the same packets at another sample rate", hashed, some, others, State::kRead, false},
      {"a retag of an entry without a packet hash", hashed, none, some, State::kRead, true},
      {"a FLAC that only states the same MD5", md5, some, others, State::kRead, false},
      {"the same after an entry without a packet hash", md5, none, some, State::kRead, false},
      {"a recompressed FLAC", md5, some, others, State::kDecoded, true},
      {"a FLAC with new damage", md5, some, others, State::kCorrupt, false},
      {"a retag of a corrupt FLAC", md5, some, some, State::kCorrupt, true},
      {"two files that cannot be parsed", none, none, none, State::kRead, false}};
  for (const Case& one : cases) {
    rules::ingest::KnownFile earlier{.songs = {{{}, core::Digest{{4}}, one.stream}},
                                     .duration = std::chrono::seconds(1)};
    auto later = earlier;
    later.songs.front().file = core::Digest{{5}};
    earlier.audio.packets = one.before;
    later.audio = {one.state, one.after};
    EXPECT_EQ(has_audio_of(later, earlier), one.proved) << one.name;
    EXPECT_TRUE(rules::ingest::decode_known_file(rules::ingest::encode_known_file(later)) == later)
        << one.name;
    later.duration *= 3;
    EXPECT_FALSE(one.before != one.after && has_audio_of(later, earlier))
        << one.name << ", at a damaged sample rate";
  }
}

class FolderChanges : public FolderFixture {
 protected:
  FolderChanges() {
    write("pier.mp3", first_);
    write("moss.mp3", moss_);
    add();
    await_holds({hash(first_), hash(moss_)});
  }

  void overwrite(const std::string& path, const Tune& tune) {
    write(path, tune);
    scan();
    const auto held = *held_file(entry(path));
    must(library_->referenced_songs().hold(id(), folder().state().file(path), held, kNoDeadline));
  }
  std::string id() { return folder().state().settings.id; }
  std::vector<core::Digest> originals(const std::string& path) {
    must(folder().state().list.load());
    std::vector<core::Digest> found;
    for (const auto& key : originals_of(folder().state().list->known(), path))
      found.push_back(held_file(entry(key))->audio);
    return found;
  }
  core::Song hold(const Tune& tune) {
    for (const auto& row : must(library_->referenced_songs().rows_with(hash(tune)))) {
      if (core::Hold::of(row).value_or(core::Hold()).folder == id()) return row;
    }
    throw std::runtime_error("the file has no hold");
  }
  Proof proof(const Tune& tune) { return core::release_of(hold(tune)).value().proof; }
  bool may_expire(const Tune& tune) {
    library::LocalReplication alone(library_->songs(), clock_);
    const library::Editing editing{library_->songs(), library_->rows(), alone, clock_};
    return await(library::check_expendable(editing, hold(tune), kNoDeadline)).has_value();
  }
  /// As 0.6.0 does.
  void release_without_proof(const Tune& tune, const Tune& successor) {
    const auto row = hold(tune);
    const core::Release release{
        .cause = core::Release::Cause::kOverwritten, .successor = hold(successor).id, .path = "pier.mp3"};
    must(library_->referenced_songs().release(id(), {core::Hold::of(row)->song, row.audio, row.size},
                                              release));
    folder().state().list->erase(original_key("pier.mp3", row.id));
  }

  const Tune first_{1, "Pier"}, second_{2, "Pier"}, third_{3, "Pier"}, moss_{4, "Moss"};
  const Tune retagged_ = first_.with("TCON", "Folk");
};

TEST_F(FolderChanges, EveryEarlierRecordingStaysUntilItIsAccepted) {
  overwrite("pier.mp3", retagged_);
  EXPECT_EQ(proof(first_), Proof::kSameAudio);
  overwrite("pier.mp3", second_);
  overwrite("pier.mp3", third_);
  EXPECT_TRUE(plays("Pier", third_));
  prune({.all = true});
  restart();
  EXPECT_THAT(originals("pier.mp3"), ElementsAre(hash(second_), hash(retagged_)));
  EXPECT_EQ(accept("moss.mp3"), 0U);
  await_holds({hash(retagged_), hash(second_), hash(third_), hash(moss_)});
  EXPECT_FALSE(may_expire(first_));  // nobody has the retagged file

  EXPECT_EQ(accept(""), 1U);
  await_holds({hash(third_), hash(moss_)});
  EXPECT_EQ(proof(second_), Proof::kAccepted);
  EXPECT_TRUE(may_expire(first_));
}

TEST_F(FolderChanges, AcceptingADirectoryLeavesAChangeThatNobodyHasSeen) {
  overwrite("pier.mp3", second_);
  write("moss.mp3", Tune{9, "Moss"});
  EXPECT_EQ(accept(""), 1U);
  EXPECT_THAT(originals("moss.mp3"), ElementsAre(hash(moss_)));
}

TEST_F(FolderChanges, ARepairDoesNotUndoWhatTheOwnerHasPutBack) {
  overwrite("pier.mp3", second_);
  overwrite("pier.mp3", first_);
  EXPECT_THAT(originals("pier.mp3"), ElementsAre(hash(second_)));
  const auto repair =
      must(list_backup(service_->context(), folder().state().list, {.suspect = true, .originals = true}));
  EXPECT_THAT(repair.files.at(0).unavailable.value(), ::testing::HasSubstr("earlier audio again"));
}

TEST_F(FolderChanges, ANewRipEndsTheSuspicionAndKeepsTheGoodVersion) {
  upload(first_);
  write("pier.mp3", "encrypted");
  EXPECT_EQ(scan(), (Counts{{"suspect", 1}}));
  overwrite("pier.mp3", second_);
  EXPECT_FALSE(entry("pier.mp3").suspect);
  EXPECT_THAT(originals("pier.mp3"), ElementsAre(hash(first_)));
}

TEST_F(FolderChanges, OriginalsFollowRenamesAndGoWithAPrune) {
  overwrite("pier.mp3", second_);
  write("moss.mp3", second_.with("TCON", "Folk"));
  overwrite("pier.mp3", moss_);
  EXPECT_THAT(originals("pier.mp3"), IsEmpty());
  move("moss.mp3", "new/name.mp3");
  scan();
  erase("new");
  scan();
  EXPECT_THAT(originals("new/name.mp3"), ElementsAre(hash(first_)));
  prune({.all = true});
  await_holds({hash(moss_)});
}

TEST_F(FolderChanges, EachOfTwoCopiesKeepsItsOwnOriginal) {
  overwrite("copy.mp3", retagged_);
  overwrite("pier.mp3", second_);
  EXPECT_THAT(originals("pier.mp3"), ElementsAre(hash(first_)));
  overwrite("copy.mp3", third_);
  EXPECT_THAT(originals("copy.mp3"), ElementsAre(hash(retagged_)));
}

TEST_F(FolderChanges, AcceptingOneOfTwoEqualFilesKeepsTheOriginalOfTheOther) {
  overwrite("copy.mp3", first_);
  write("copy.mp3", third_);
  overwrite("pier.mp3", second_);
  EXPECT_EQ(accept("pier.mp3"), 1U);
  EXPECT_TRUE(core::is_active_hold(hold(first_)));
  EXPECT_EQ(must(service_->erase(music_, "copy.mp3", false)).files, 1U);
  await_holds({hash(second_), hash(moss_)});
  EXPECT_FALSE(core::is_expired(hold(first_))) << "it is an earlier version of pier.mp3 too";
}

TEST_F(FolderChanges, AnErasureBeforeTheNextScanDeletesOldTagsButNoOverwrittenRecording) {
  await(folder().stop());
  write("pier.mp3", second_);
  write("moss.mp3", moss_.with("TCON", "Folk"));
  EXPECT_EQ(must(service_->erase(music_, "moss.mp3", true)).files, 1U);
  EXPECT_EQ(must(service_->erase(music_, "pier.mp3", false)).files, 0U);
  EXPECT_TRUE(core::release_of(hold(first_)));
  EXPECT_FALSE(core::is_expired(hold(first_)));
}

TEST_F(FolderChanges, AnUnsupportedFormatIsKeptAndACompanionIsNot) {
  for (const std::string version : {"one", "other"}) {
    write("live.tta", version);
    write("rip.log", version + " log");
    scan();
  }
  EXPECT_THAT(originals("live.tta"), ElementsAre(core::sha256(std::string("one"))));
  EXPECT_EQ(must(folder().coverage(false)).changed.count, 1U);
}

TEST_F(FolderChanges, TheReviewTakesBackWhatWasReleasedWithoutProof) {
  overwrite("pier.mp3", retagged_);
  overwrite("pier.mp3", second_);
  await(folder().stop());  // its own review may begin at any time
  release_without_proof(first_, retagged_);
  release_without_proof(retagged_, second_);
  EXPECT_FALSE(may_expire(first_) || may_expire(retagged_));
  must(folder().state().list.save());
  move("pier.mp3", "moved.mp3");
  restart();
  scan();
  await(folder().stop());
  must(review_overwritten(folder().state()));
  EXPECT_THAT(originals("moved.mp3"), ElementsAre(hash(retagged_)));
  EXPECT_TRUE(core::is_active_hold(hold(retagged_)));
  EXPECT_EQ(proof(first_), Proof::kSameAudio);
}

TEST_F(FolderChanges, OnlyPruningEverythingGivesUpTheLastBackupOfALostFile) {
  overwrite("pier.mp3", retagged_);
  overwrite("moss.mp3", moss_.with("TCON", "Folk"));
  overwrite("other.mp3", {9, "Other"});
  EXPECT_TRUE(may_expire(first_));
  erase("pier.mp3");
  prune();
  erase("moss.mp3");
  prune({.all = true});
  EXPECT_FALSE(may_expire(first_));
  EXPECT_TRUE(may_expire(moss_));
}

TEST_F(FolderChanges, OldTagsMayExpireOnceAnyRecordKeepsTheRetaggedFile) {
  overwrite("pier.mp3", retagged_);
  erase("pier.mp3");
  scan();
  EXPECT_FALSE(may_expire(first_));
  upload(retagged_);
  ASSERT_FALSE(await(library_->songs().record(hold(retagged_).id)));
  EXPECT_TRUE(may_expire(first_));
}

TEST_F(FolderChanges, DiscImagesAreBackedUpIfTheyAreMusicAndTheFolderWasAddedSince) {
  auto settings = folder().state().settings;
  settings.disc_images = false;
  stop();
  ASSERT_TRUE(save_registry(folder_.path() / "folders/folders.json", {settings}));
  const std::string lead_in(510UL * 2048, 'x');
  write("Sacd/disc.iso", lead_in + "SACDMTOC");
  write("Sacd/booklet.pdf", "%PDF");
  write("Cd/Track 1.BIN", "samples");
  write("Cd/album.cue", "FILE \"track 1.bin\" BINARY");
  write("Cd/firmware.bin", "code");
  write("linux.iso", lead_in + "software");
  start();
  scan();
  EXPECT_THAT(listed(), ElementsAre("moss.mp3", "pier.mp3"));
  add();
  write("Sacd/disc.iso", lead_in + "corrupted");
  scan();
  EXPECT_THAT(listed(), UnorderedElementsAre("moss.mp3", "pier.mp3", "Sacd/disc.iso", "Sacd/booklet.pdf",
                                             "Cd/Track 1.BIN", "Cd/album.cue"));
  EXPECT_THAT(originals("Sacd/disc.iso"), ElementsAre(core::sha256(lead_in + "SACDMTOC")));
}

}  // namespace
}  // namespace kadenza::services::folders
