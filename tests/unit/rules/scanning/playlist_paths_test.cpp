// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/scanning/playlist_paths.hpp"

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <gtest/gtest.h>

#include "rules/ingest/playlist_files.hpp"

namespace kadenza::rules::scanning {
namespace {

struct FakeLookup final : PathLookup {
  bool contains(const std::string& path) override { return paths.contains(path); }

  std::optional<std::string> find_equivalent(const std::string& path) override {
    for (const std::string& other : paths) {
      if (ingest::path_key(other) == ingest::path_key(path)) return other;
    }
    return std::nullopt;
  }

  std::set<std::string> paths;
};

std::optional<std::string> match_among(std::string_view location, std::set<std::string> paths) {
  FakeLookup files;
  files.paths = std::move(paths);
  return match_entry("/music/lists/mix.m3u", location, files);
}

TEST(PlaylistPaths, MatchTheSpellingsOfOtherPrograms) {
  const std::string song = "/music/Album/Caf\u00e9 1.mp3";
  for (const char* location :
       {"../Album/Caf\u00e9 1.mp3", "FILE:///music/Album/Caf%C3%A9%201.mp3",
        "D:\\Old\\Album\\Caf\u00e9 1.mp3", "../Album/Cafe\u0301 1.mp3", "../ALBUM/caf\u00e9 1.MP3"}) {
    EXPECT_EQ(match_among(location, {song}), song) << location;
  }
}

TEST(PlaylistPaths, PreferLiteralAndThenExactMatches) {
  EXPECT_EQ(match_among("/a%20b.mp3", {"/a b.mp3", "/a%20b.mp3"}), "/a%20b.mp3");
  EXPECT_EQ(match_among("a/b.mp3", {"/music/lists/A/B.mp3", "/music/a/b.mp3"}), "/music/a/b.mp3");
}

TEST(PlaylistPaths, MatchNeitherStreamsNorBareNames) {
  EXPECT_FALSE(match_among("http://radio.example/a/b.mp3", {"/music/a/b.mp3"}));
  EXPECT_FALSE(match_among("/old/a/b.mp3", {"/music/b.mp3", "/music/lists/b.mp3"}));
}

}  // namespace
}  // namespace kadenza::rules::scanning
