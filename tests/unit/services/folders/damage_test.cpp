// SPDX-License-Identifier: AGPL-3.0-or-later
#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "folder_fixture.hpp"

namespace kadenza::services::folders {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using DamageKind = rules::ingest::Damage::Kind;

/// Only the first song has a good copy outside the folder.
class FolderDamage : public FolderFixture {
 protected:
  FolderDamage() {
    upload(tunes_[0]);
    write("One/rip.log", "no errors");
    add();
    await_holds(good_);
  }

  void rot(const Path& path) {
    const auto time = std::filesystem::last_write_time(music_ / path);
    auto bytes = read(path);
    bytes[bytes.size() - 2] ^= 1;
    write(path, bytes);
    std::filesystem::last_write_time(music_ / path, time);
  }

  void expect_protected(const std::string& path, DamageKind kind) {
    ASSERT_TRUE(entry(path).suspect);
    EXPECT_EQ(entry(path).suspect->kind, kind);
    EXPECT_EQ(held_file(entry(path))->audio, hash(tunes_[0]));
    EXPECT_EQ(prune({.all = true}).removed, 0U);
    EXPECT_THAT(titles(), ElementsAre("One 1", "One 2"));
    EXPECT_TRUE(plays("One 1", tunes_[0]));
    auto both = good_;
    if (!read(path).empty()) both.insert(core::sha256(read(path)));
    await_holds(both);
  }

  const std::vector<Tune> tunes_ = write_album("One", "One");
  const Files good_{hash(tunes_[0]), hash(tunes_[1]), core::sha256(std::string("no errors"))};
};

TEST_F(FolderDamage, TheGoodVersionStaysUntilTheFileIsRepaired) {
  const auto check = [this](DamageKind kind) {
    EXPECT_EQ(scan(), (Counts{{"suspect", 1}}));
    expect_protected("One/01.mp3", kind);
    move("One/01.mp3", "One/01.mp3.damaged");
    write("One/01.mp3", tunes_[0]);
    scan();
    EXPECT_FALSE(entry("One/01.mp3").suspect);
    await_holds(good_);
  };
  rot("One/01.mp3");
  check(DamageKind::kSameTime);
  write("One/01.mp3", tunes_[0].bytes().substr(0, tunes_[0].bytes().size() / 2));
  check(DamageKind::kShorter);
  write("One/01.mp3", "encrypted");
  check(DamageKind::kUnparsable);
  write("One/01.mp3", "");
  check(DamageKind::kUnparsable);
}

TEST_F(FolderDamage, NoMoveRetagOrRestartClearsIt) {
  rot("One/01.mp3");
  move("One", "Uno");
  scan();
  expect_protected("Uno/01.mp3", DamageKind::kSameTime);
  move("Uno/01.mp3", "Uno/swap");
  move("Uno/02.mp3", "Uno/01.mp3");
  move("Uno/swap", "Uno/02.mp3");
  scan();
  expect_protected("Uno/02.mp3", DamageKind::kSameTime);
  auto bytes = read("Uno/02.mp3");
  write("Uno/02.mp3", bytes.replace(bytes.find("Ana"), 3, "Eva"));
  restart();
  scan(music_, true);
  expect_protected("Uno/02.mp3", DamageKind::kSameTime);
}

TEST_F(FolderDamage, AnAcceptedChangePlays) {
  rot("One/01.mp3");
  scan();
  EXPECT_EQ(accept("Two"), 0U);
  EXPECT_EQ(accept("One"), 1U);
  EXPECT_FALSE(entry("One/01.mp3").suspect);
  EXPECT_EQ(song("One 1").audio, core::sha256(read("One/01.mp3")));
}

TEST_F(FolderDamage, WithoutAGoodCopyTheChangedFilePlaysAndIsFlagged) {
  rot("One/02.mp3");
  rot("One/rip.log");
  scan();
  scan(music_, true);
  EXPECT_EQ(song("One 2").audio, core::sha256(read("One/02.mp3")));
  EXPECT_THAT(missing(), IsEmpty());
  EXPECT_FALSE(entry("One/rip.log").suspect.value().has_good_copy);
  EXPECT_EQ(accept(""), 2U);
  EXPECT_FALSE(entry("One/02.mp3").suspect);
}

TEST_F(FolderDamage, ARetagThatKeepsTheModificationTimeIsAnEdit) {
  const auto time = std::filesystem::last_write_time(music_ / "One/01.mp3");
  write("One/01.mp3", tunes_[0].with("TIT2", "Uno 1"));
  std::filesystem::last_write_time(music_ / "One/01.mp3", time);
  EXPECT_EQ(scan(), (Counts{{"updated", 1}}));
}

}  // namespace
}  // namespace kadenza::services::folders
