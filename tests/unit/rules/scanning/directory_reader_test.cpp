// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/scanning/directory_reader.hpp"

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include <gtest/gtest.h>
#include <sys/stat.h>

#include "support/temporary_folder.hpp"

namespace kadenza::rules::scanning {
namespace {

namespace fs = std::filesystem;

class ScannedDirectory : public ::testing::Test {
 protected:
  ScannedDirectory() { std::ofstream(song) << "audio"; }

  std::map<std::string, EntryStatus> list() const {
    std::map<std::string, EntryStatus> entries;
    DirectoryReader reader(root);
    while (const auto entry = reader.next()) entries[entry->name] = reader.status_of(*entry);
    EXPECT_EQ(reader.error(), 0);
    return entries;
  }

  testing::TemporaryFolder folder;
  const fs::path root = folder.path();
  const fs::path song = root / "song.mp3";
};

TEST_F(ScannedDirectory, ListsHiddenAndSpecialEntries) {
  fs::create_directory(root / ".hidden");
  ASSERT_EQ(::mkfifo((root / "pipe").c_str(), 0600), 0);
  const auto entries = list();
  EXPECT_EQ(entries.size(), 3U);
  EXPECT_TRUE(entries.at(".hidden").target.is_directory());
  EXPECT_EQ(entries.at("pipe").target.type, FileStatus::Type::kOther);
  EXPECT_TRUE(entries.at("song.mp3").target.is_regular());
  EXPECT_EQ(entries.at("song.mp3").target.stamp.size, 5U);
}

TEST_F(ScannedDirectory, DescribesTheTargetsOfLinks) {
  fs::create_symlink(song, root / "file");
  fs::create_symlink(root, root / "directory");
  fs::create_symlink("loop", root / "loop");
  const auto entries = list();
  EXPECT_FALSE(entries.at("song.mp3").is_link);
  EXPECT_TRUE(entries.at("file").is_link);
  EXPECT_EQ(entries.at("file").target.stamp, file_stamp(song));
  EXPECT_TRUE(entries.at("directory").target.is_directory());
  EXPECT_EQ(entries.at("loop").target.error, ELOOP);
}

TEST_F(ScannedDirectory, DistinguishesADeletedFileFromABrokenLink) {
  fs::create_symlink(song, root / "link");
  const DirectoryReader reader(root);
  fs::remove(song);
  EXPECT_TRUE(reader.status_of({"song.mp3"}).has_vanished());
  EXPECT_FALSE(reader.status_of({"link"}).has_vanished());
  EXPECT_EQ(reader.status_of({"link"}).target.error, ENOENT);
}

TEST_F(ScannedDirectory, FindsTypesThatTheListingOmits) {
  fs::create_directory(root / "album");
  EXPECT_TRUE(DirectoryReader(root).status_of({"album", FileStatus::Type::kOther}).target.is_directory());
}

TEST_F(ScannedDirectory, KeepsTheErrorOfAFailedOpen) {
  DirectoryReader reader(root / "missing");
  EXPECT_FALSE(reader.next());
  EXPECT_EQ(reader.error(), ENOENT);
  EXPECT_EQ(DirectoryReader(song).error(), ENOTDIR);
}

TEST_F(ScannedDirectory, StampsShowAChangeOfEqualSize) {
  const auto before = regular_file_stamp(song);
  EXPECT_EQ(regular_file_stamp(song), before);
  fs::last_write_time(song, fs::last_write_time(song) - std::chrono::hours(1));
  EXPECT_NE(regular_file_stamp(song), before);
  EXPECT_TRUE(file_stamp(root));
  EXPECT_FALSE(regular_file_stamp(root));
  EXPECT_FALSE(file_stamp(root / "missing"));
}

TEST_F(ScannedDirectory, DetectsAWriterUntilItClosesTheFile) {
  EXPECT_FALSE(has_writer(root / "missing").has_value());
  std::ofstream writer(song);
  EXPECT_EQ(has_writer(song), true);
  writer.close();
  EXPECT_EQ(has_writer(song), false);
}

}  // namespace
}  // namespace kadenza::rules::scanning
