// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/referenced_songs.hpp"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <sys/stat.h>

#include "core/sha256.hpp"
#include "services/library/file_references.hpp"
#include "services/library/health_check.hpp"
#include "support/local_library.hpp"
#include "support/tones.hpp"

namespace kadenza::services::library {
namespace {

namespace fs = std::filesystem;
using core::Errc;
using core::Result;

class ReferencedSongsTest : public kadenza::testing::LocalLibraryTest<core::SystemClock> {
 protected:
  using Bytes = std::vector<std::uint8_t>;
  static constexpr core::Deadline kNoDeadline = core::Deadline::max();

  ReferencedSongsTest() {
    write("notes.txt", {1});
    open();
  }
  ~ReferencedSongsTest() override { close(); }

  ReferencedSongs& songs() { return library_->referenced_songs(); }
  FolderFile file(const std::string& name) const { return {music_, name}; }
  /// In the same inode, as taggers do.
  void write(const std::string& name, const Bytes& bytes) const {
    fs::create_directories(music_);
    std::ofstream(music_ / name, std::ios::binary)
        .write(reinterpret_cast<const char*>(bytes.data()), static_cast<std::streamsize>(bytes.size()));
  }
  static core::TagOverrides names() {
    core::TagOverrides overrides;
    overrides.title = "Tone";
    overrides.artist = "Somebody";
    return overrides;
  }
  core::Song add(const std::string& name, const Bytes& bytes, const core::TagOverrides& overrides = names()) {
    write(name, bytes);
    const auto opened = await(songs().open(file(name), "ana", kNoDeadline));
    const auto outcome = await(opened.value()->add(overrides, kNoDeadline));
    EXPECT_TRUE(outcome) << outcome.error().detail;
    return outcome.value().song;
  }
  core::Song upload(const Bytes& bytes) {
    const auto started = await(library_->start_upload(bytes.size(), "ana", kNoDeadline));
    EXPECT_TRUE(await(started.value()->write(bytes, kNoDeadline)));
    return await(started.value()->finish(names(), kNoDeadline)).value().song;
  }
  Result<void> read_rest(core::AudioStream& stream, Bytes& heard) {
    for (Bytes buffer(100'000);;) {
      KADENZA_TRY(const auto got, await(stream.read(buffer, kNoDeadline)));
      if (got == 0) return {};
      heard.insert(heard.end(), buffer.begin(), buffer.begin() + static_cast<std::ptrdiff_t>(got));
    }
  }
  Result<Bytes> play(const core::Song& song) {
    KADENZA_TRY(const auto stream, await(library_->open(song.id, song.audio, {0, song.size}, kNoDeadline)));
    Bytes heard;
    KADENZA_TRY_VOID(read_rest(*stream, heard));
    return heard;
  }
  core::Song row(const core::Song& song) { return await(library_->song(song.id, kNoDeadline)).value(); }
  core::LibraryHealth health() {
    const ListNodes own = [this]() -> core::Task<std::vector<NodeInventory>> {
      std::vector<NodeInventory> nodes;
      auto listed = co_await own_inventory(library_->songs());
      nodes.push_back(std::move(listed));
      co_return nodes;
    };
    return await(check_health(library_->rows(), 1, own, blocking_.get_executor())).value();
  }
  /// The same size, and other bytes in the third chunk.
  Bytes changed() const {
    auto bytes = tone_;
    bytes[2 * core::kChunkBytes + 5] ^= 1;
    return bytes;
  }

  const kadenza::testing::TemporaryFolder home_;
  const fs::path music_ = home_.path() / "music";
  const Bytes tone_ = kadenza::testing::make_wav(440, 5);
};

TEST_F(ReferencedSongsTest, TakesNoCapacityAndSurvivesARestartAndARebuild) {
  close();
  open({.capacity = 1000});
  const auto song = add("a.wav", tone_);
  EXPECT_EQ(song.audio, core::sha256(tone_));
  EXPECT_EQ(library_->songs().used_bytes(), 0U);
  EXPECT_EQ(play(song), tone_);
  EXPECT_EQ(health().by_copies[1], 1U);
  close();
  open();
  EXPECT_EQ(play(song), tone_);
  close();
  for (const auto* name : {"library.db", "library.db-wal", "library.db-shm"})
    fs::remove(folder_.path() / name);
  open();
  EXPECT_EQ(row(song), song);
  EXPECT_EQ(play(song), tone_);
}

TEST_F(ReferencedSongsTest, AFileThatChangesDuringPlaybackYieldsNoWrongByteAndIsLeftAlone) {
  const auto song = add("a.wav", tone_);
  ASSERT_EQ(play(song), tone_);
  const auto stream = await(library_->open(song.id, song.audio, {0, song.size}, kNoDeadline));
  EXPECT_FALSE(stream.value()->file()) << "sendfile would send whatever is in the file";
  write("a.wav", changed());
  Bytes heard;
  EXPECT_EQ(read_rest(**stream, heard).error().code, Errc::kUnavailable);
  EXPECT_EQ(heard, Bytes(tone_.begin(), tone_.begin() + 2 * core::kChunkBytes));
  EXPECT_EQ(await(library_->songs().verify(song.id, 0, 10)).error().code, Errc::kUnavailable);
  EXPECT_EQ(health().unavailable.count, 1U);
  close();
  open();
  EXPECT_EQ(fs::file_size(music_ / "a.wav"), tone_.size());
  write("a.wav", tone_);
  EXPECT_EQ(play(song), tone_);
}

TEST_F(ReferencedSongsTest, AnotherPathTakesOverInTheMiddleOfAStream) {
  const auto song = add("a.wav", tone_);
  EXPECT_EQ(add("b.wav", tone_).id, song.id);
  write("a.wav", changed());
  EXPECT_EQ(play(song), tone_);
  ASSERT_TRUE(await(songs().forget(file("a.wav"), song.audio, kNoDeadline)));
  EXPECT_FALSE(row(song).missing);
  fs::rename(music_ / "b.wav", music_ / "c.wav");
  ASSERT_TRUE(await(songs().move(file("b.wav"), file("c.wav"), song.audio)));
  EXPECT_EQ(play(song), tone_);
}

TEST_F(ReferencedSongsTest, ADeletedFileIsMissingUntilItReturns) {
  auto with_cover = names();
  with_cover.cover = core::Image{"image/png", {1, 2, 3}};
  const auto song = add("a.wav", tone_, with_cover);
  fs::remove(music_ / "a.wav");
  ASSERT_TRUE(await(songs().forget(file("a.wav"), song.audio, kNoDeadline)));
  EXPECT_TRUE(row(song).missing);
  EXPECT_EQ(play(song).error().detail.id(), "song_missing");
  EXPECT_EQ(health().lost.count, 1U);

  EXPECT_EQ(add("b.wav", tone_).id, song.id) << "without the cover that the record names";
  EXPECT_FALSE(row(song).missing);
  EXPECT_EQ(play(song), tone_);
  ASSERT_TRUE(await(songs().forget(file("b.wav"), song.audio, kNoDeadline)));
  upload(tone_);
  EXPECT_FALSE(row(song).missing);
}

TEST_F(ReferencedSongsTest, AnEmptyFolderIsOfflineAndLosesNothing) {
  const auto song = add("a.wav", tone_);
  fs::rename(music_, home_.path() / "unmounted");
  fs::create_directory(music_);
  EXPECT_EQ(play(song).error().detail.id(), "library_folder_offline");
  EXPECT_EQ(health().unavailable.count, 1U);
  EXPECT_FALSE(row(song).missing);
  fs::rename(home_.path() / "unmounted", music_);
  EXPECT_EQ(play(song), tone_);
}

TEST_F(ReferencedSongsTest, AChangedFileReplacesOnlyItsOwnPreviousVersion) {
  const auto song = add("a.wav", tone_);
  write("a.wav", changed());
  const auto by_other = await(songs().open(file("a.wav"), "ben", kNoDeadline));
  EXPECT_EQ(await(by_other.value()->replace(song.id, core::sha256("other"), true, kNoDeadline))->audio,
            song.audio);
  const auto opened = await(songs().open(file("a.wav"), "ana", kNoDeadline));
  const auto renewed = await(opened.value()->replace(song.id, song.audio, false, kNoDeadline)).value();
  EXPECT_EQ(renewed.generation, 1U);
  EXPECT_FALSE(renewed.missing);
  EXPECT_EQ(play(renewed), changed());
  EXPECT_FALSE(songs().is_referenced(song.audio));
  EXPECT_EQ(library_->songs().used_bytes(), 0U);

  write("a.wav", tone_);
  const auto not_owner = await(songs().open(file("a.wav"), "ben", kNoDeadline));
  EXPECT_EQ(await(not_owner.value()->replace(song.id, renewed.audio, false, kNoDeadline))->generation, 1U);
}

TEST_F(ReferencedSongsTest, ADuplicateIsReleasedOnlyForAWholeIndependentFile) {
  const auto song = upload(tone_);
  EXPECT_EQ(add("a.wav", tone_).id, song.id);
  const std::vector<FileSong> files{{song.id, song.audio}};
  EXPECT_TRUE(await(songs().backup(files))->songs.at(0).stored_here);
  EXPECT_EQ(await(songs().release_duplicates(files, "ana", true))->bytes, song.size);

  fs::remove(music_ / "a.wav");
  const auto name = song.audio.text();
  fs::create_symlink(folder_.path() / "blobs" / "objects" / name.substr(0, 2) / name, music_ / "a.wav");
  EXPECT_EQ(await(songs().release_duplicates(files, "ana", false))->kept, 1U);
  fs::remove(music_ / "a.wav");
  write("a.wav", changed());
  EXPECT_EQ(await(songs().release_duplicates(files, "ana", false))->kept, 1U);
  EXPECT_EQ(play(song), tone_);

  write("a.wav", tone_);
  EXPECT_EQ(await(songs().release_duplicates(files, "ana", false))->bytes, song.size);
  EXPECT_FALSE(await(songs().backup(files))->songs.at(0).stored_here);
  EXPECT_EQ(play(song), tone_);
}

TEST_F(ReferencedSongsTest, AStoredCoverIsNotReleasedForItsFileInTheFolder) {
  const Bytes picture{1, 2, 3};
  auto with_cover = names();
  with_cover.cover = core::Image{"image/png", picture};
  const auto song = add("a.wav", tone_, with_cover);
  const auto hash = core::sha256(picture);
  ASSERT_EQ(song.cover, hash);
  write("cover.png", picture);
  ASSERT_TRUE(
      await(songs().hold("folder", file("cover.png"), {{hash.bytes}, hash, picture.size()}, kNoDeadline)));
  ASSERT_TRUE(songs().is_referenced(hash));

  EXPECT_FALSE(await(library_->songs().references()->release(hash)));
  EXPECT_TRUE(await(library_->songs().cover_of(song.id)));
}

TEST_F(ReferencedSongsTest, RepeatedCountsOfALargeFolderFollowItsHolds) {
  const auto song = upload(tone_);
  add("a.wav", tone_);
  const FileSong held{song.id, song.audio, song.size};
  std::vector<FileSong> files(2500, held);
  files.back().audio = core::sha256(changed());
  const auto count = [&] { return await(songs().backup({}, "folder", files)).value().files; };
  EXPECT_FALSE(count().front().held);
  EXPECT_EQ(count().front().readable_as, song.id);

  ASSERT_TRUE(await(songs().hold("folder", file("a.wav"), held, kNoDeadline)));
  EXPECT_TRUE(count().front().held);
  std::swap(files.front(), files.back());
  const auto swapped = count();
  EXPECT_FALSE(swapped.front().held || swapped.front().stored_here || swapped.front().readable_as);
  EXPECT_TRUE(swapped.back().held && swapped.back().stored_here && swapped.back().readable_as);

  ASSERT_TRUE(await(songs().release("folder", held, {})));
  EXPECT_FALSE(count().back().held);
}

TEST_F(ReferencedSongsTest, RefusesWhatIsNoStableFile) {
  ASSERT_EQ(::mkfifo((music_ / "pipe.wav").c_str(), 0600), 0);
  EXPECT_EQ(await(songs().open(file("pipe.wav"), "ana", kNoDeadline)).error().code, Errc::kNotFound);
  write("a.wav", tone_);
  const auto opened = await(songs().open(file("a.wav"), "ana", kNoDeadline));
  write("a.wav", kadenza::testing::make_wav(220));
  EXPECT_EQ(await(opened.value()->add(names(), kNoDeadline)).error().code, Errc::kConflict);
}

}  // namespace
}  // namespace kadenza::services::library
