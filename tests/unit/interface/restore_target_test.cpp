// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/folder/restore_target.hpp"

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/sha256.hpp"
#include "support/temporary_folder.hpp"

namespace kadenza::interface {
namespace {

class RestoreTargets : public ::testing::Test {
 protected:
  static RestoredFile file_at(const std::string& path) { return {path, 5, core::sha256("audio"), 0}; }
  static RestoreTarget::Source source_of(const std::string& text) {
    return [text](core::ByteRange range) -> core::Result<std::vector<std::uint8_t>> {
      const auto piece = text.substr(range.offset, 2);
      return std::vector<std::uint8_t>(piece.begin(), piece.end());
    };
  }
  static std::string text_in(const std::filesystem::path& file) {
    std::ifstream in(file);
    return {std::istreambuf_iterator<char>(in), {}};
  }

  testing::TemporaryFolder folder;
  const std::filesystem::path root = folder.path() / "root";
  const RestoreTarget target = RestoreTarget::open(root, true).value();
};

TEST_F(RestoreTargets, WriteAFileOnceAndRecogniseIt) {
  const auto file = file_at("a/b/song.mp3");
  EXPECT_EQ(target.state_of(file), RestoreTarget::State::kAbsent);
  ASSERT_TRUE(target.write(file, source_of("audio")));
  EXPECT_EQ(text_in(root / file.path), "audio");
  EXPECT_EQ(target.state_of(file), RestoreTarget::State::kSame);
  EXPECT_EQ(RestoreTarget::open(root, true).error().code, core::Errc::kConflict);
}

TEST_F(RestoreTargets, KeepAFileThatAppearsMeanwhile) {
  std::ofstream(root / "song.mp3") << "other";
  EXPECT_EQ(target.state_of(file_at("song.mp3")), RestoreTarget::State::kDifferent);
  EXPECT_EQ(target.write(file_at("song.mp3"), source_of("audio")).error().code, core::Errc::kConflict);
  EXPECT_EQ(text_in(root / "song.mp3"), "other");
}

TEST_F(RestoreTargets, LeaveNothingOfWrongOrShortBytes) {
  for (const char* bytes : {"AUDIO", "aud"})
    EXPECT_EQ(target.write(file_at("song.mp3"), source_of(bytes)).error().code, core::Errc::kCorrupted);
  EXPECT_TRUE(std::filesystem::is_empty(root));
}

TEST_F(RestoreTargets, NeverWriteOutside) {
  const auto outside = folder.path() / "outside";
  std::filesystem::create_directory(outside);
  std::filesystem::create_directory_symlink(outside, root / "link");
  std::filesystem::create_symlink(outside / "x", root / "dangling");
  for (const std::string& path : std::vector<std::string>{
           "../outside/x", "a/../../outside/x", outside / "x", "link/x", "dangling", "", "a/", {"x\0y", 3}})
    EXPECT_FALSE(target.write(file_at(path), source_of("audio"))) << path;
  EXPECT_TRUE(std::filesystem::is_empty(outside));
}

}  // namespace
}  // namespace kadenza::interface
