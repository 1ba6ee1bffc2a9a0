// SPDX-License-Identifier: AGPL-3.0-or-later
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "core/sha256.hpp"
#include "services/folder_trees/tree_builder.hpp"

namespace kadenza::services::folder_trees {
namespace {

using core::FolderTree;
using Names = std::vector<std::string>;

class Trees : public ::testing::Test {
 protected:
  core::Song& song(const std::string& title, const std::string& album = "Album",
                   const std::string& artist = "Ana") {
    const core::SongId id{core::sha256(title).bytes};
    core::Song& song = catalogue[id];
    song.id = id;
    song.tags.title = title;
    song.tags.album = album;
    song.tags.artist = artist;
    song.properties.duration = std::chrono::seconds(1);
    return song;
  }
  void file(const std::string& path, const std::vector<core::Song>& songs, bool deleted = false) {
    rules::ingest::KnownFile known;
    known.deleted = deleted;
    for (const auto& one : songs) known.songs.emplace_back().song = one.id;
    files.add(path, known);
  }
  void file(const std::string& path) { file(path, {song(path)}); }

  FolderTree build(const std::string& encoding = "") {
    TreeBuilder builder(std::make_shared<const Layout>(std::exchange(files, {}).finish(encoding)));
    for (auto wanted = builder.wanted(); !wanted.empty(); wanted = builder.wanted()) {
      std::vector<std::optional<core::Song>> found;
      found.reserve(wanted.size());
      for (const auto& id : wanted)
        found.push_back(catalogue.contains(id) ? std::optional(catalogue[id]) : std::nullopt);
      builder.add(found);
    }
    return std::move(builder).finish();
  }

  static Names paths(const FolderTree& tree) {
    Names all;
    for (const auto& directory : tree.directories) {
      std::string path;
      for (const auto* step : tree.path_to(directory)) path.append(step->name).append("/");
      EXPECT_EQ(tree.find(directory.path), &directory);
      if (directory.first == directory.end) all.push_back(path);
      for (const auto& entry : tree.own_entries(directory)) all.push_back(path + std::string(entry.name));
    }
    return all;
  }
  static const FolderTree::Directory& named(const FolderTree& tree, std::string_view name) {
    return *std::ranges::find(tree.directories, name, &FolderTree::Directory::name);
  }

  std::map<core::SongId, core::Song> catalogue;
  LayoutBuilder files;
};

TEST_F(Trees, SortNumbersAsNumbersAndIgnoreCaseAccentsAndExtensions) {
  const Names sorted{
      "/top.mp3",     "/a/CD2/2 x.mp3", "/a/CD2/10 x.mp3", "/a/CD10/Intro.mp3", "/a/CD10/Intro (live).flac",
      "/Ánimo/1.mp3", "/B/1.mp3"};
  for (const auto& path : sorted) file(path.substr(1));
  const auto tree = build();
  EXPECT_EQ(paths(tree), sorted);
  EXPECT_EQ(tree.entries_below(named(tree, "a")).size(), 4U);
  EXPECT_EQ(tree.entries_below(named(tree, "a")).front().name, "2 x.mp3");
  EXPECT_EQ(tree.root().duration, std::chrono::seconds(7));
}

TEST_F(Trees, ComposeAndDecodeNamesButKeepTheirDirectoriesApart) {
  file("Cafe\xCC\x81/1.mp3");
  file("Caf\xC3\xA9/2.mp3");
  file("\xCA\xE8\xED\xEE/\xCA\xF0\xEE\xE2\xFC.mp3");
  const auto tree = build("windows-1251");
  EXPECT_EQ(paths(tree), (Names{"/Café/1.mp3", "/Café/2.mp3", "/Кино/Кровь.mp3"}));
  EXPECT_EQ(tree.root().children.size(), 3U);
}

TEST_F(Trees, SurviveAnUnknownEncodingAndAnyDepth) {
  file("Caf\xE9/1.mp3");
  std::string deep;
  for (int i = 0; i < 30'000; ++i) deep += "a/";
  file(deep + "1.mp3");
  EXPECT_EQ(paths(build("no such encoding")), Names{"/Café/1.mp3"});
}

TEST_F(Trees, ShowNothingButListedSongs) {
  file("A/kept.mp3");
  file("A/diary.txt", {});
  file("Scans/back.png", {});
  file("Empty/", {});
  file("Deleted/1.mp3", {song("deleted")}, true);
  file(std::string("Replaced/1.mp3\0id", 17), {song("replaced")});
  file("Twice/1.mp3");
  file("Twice/1.mp3", {song("Twice/1.mp3")}, true);
  const auto removed = song("removed");
  file("Removed/Deep/1.mp3", {removed});
  file("Z/last.mp3");
  catalogue.erase(removed.id);
  const auto tree = build();
  EXPECT_EQ(paths(tree), (Names{"/A/kept.mp3", "/Z/last.mp3"}));
  EXPECT_FALSE(tree.contains(core::ItemRef::of(removed.id)));
  EXPECT_EQ(paths(build()), Names{"/"});
}

TEST_F(Trees, ListTheTracksOfAnImageAndEveryCopyOfASong) {
  file("Live/image.flac", {song("z"), song("a")});
  file("Best/a.flac", {song("a")});
  const auto tree = build();
  const auto tracks = tree.own_entries(named(tree, "Live"));
  ASSERT_EQ(tracks.size(), 2U);
  EXPECT_EQ(std::pair(tracks[1].song, tracks[1].track), std::pair(song("a").id, std::uint16_t{2}));
  EXPECT_EQ(tree.directories_of(song("a").id).size(), 2U);
}

TEST_F(Trees, KnowWhichDirectoryIsAnAlbumOrAnArtist) {
  song("2", "Double").cover = core::sha256("cover");
  file("Ana/Double/CD1/1.mp3", {song("1", "Double")});
  file("Ana/Double/CD2/2.mp3", {song("2", "Double")});
  file("Ben/One/3.mp3", {song("3", "One", "Ben")});
  file("Ben/Two/4.mp3", {song("4", "Two", "Ben")});
  const auto tree = build();
  const auto ana = song("1", "Double");
  EXPECT_EQ(named(tree, "Double").item, core::ItemRef::of(ana.album_id().value_or(core::AlbumId())));
  EXPECT_EQ(named(tree, "Ana").item, core::ItemRef::of(ana.artist_id()));
  EXPECT_EQ(named(tree, "Ben").item, core::ItemRef::of(song("3", "One", "Ben").artist_id()));
  EXPECT_EQ(tree.root().item, std::nullopt);
  EXPECT_EQ(tree.root().cover_song, song("2", "Double").id);
  EXPECT_EQ(named(tree, "Ben").cover_song, std::nullopt);
}

TEST_F(Trees, TellByNameWhetherAWrapperIsTheAlbumOrTheArtist) {
  struct Case {
    std::string path, album;
    std::size_t artist_levels;
  };
  for (const Case& one : {Case{"Ana/Debut/FLAC", "Debut", 1}, Case{"Ana/2001/[MP3 320]", "Debut", 1},
                          Case{"Ana/2001/CD1", "Debut", 1}, Case{"Ana - Debut/Ana - Debut", "Debut", 0},
                          Case{"Ana/Ana/FLAC", "Ana", 1}, Case{"Ana/Ana", "Ana", 1},
                          Case{"Ana/FLAC", "Debut", 1}, Case{"Ана/FLAC/Debut", "Debut", 2}}) {
    file(one.path + "/1.mp3", {song("1", one.album)});
    const auto tree = build();
    for (std::size_t level = 1; level < tree.directories.size(); ++level) {
      EXPECT_EQ(tree.directories[level].item.value_or(core::ItemRef()).kind,
                level <= one.artist_levels ? core::ItemKind::kArtist : core::ItemKind::kAlbum)
          << one.path << ' ' << level;
    }
  }
}

TEST_F(Trees, TakeTenThousandEntriesInOneDirectory) {
  Names sorted;
  for (int i = 0; i < 10'000; ++i) {
    sorted.push_back(fmt::format("/Singles/{}.mp3", i));
    file(sorted.back().substr(1));
  }
  EXPECT_EQ(paths(build()), sorted);
}

TEST(DirectoryIds, SurviveTheirTextAndRefuseOtherText) {
  const core::DirectoryId id{1'234'567, 0xFFFF'FFFF'FFFF'FFFF};
  EXPECT_EQ(core::DirectoryId::parse(id.text()).value_or(core::DirectoryId()).text(), id.text());
  for (const auto* text :
       {"", "dir", "dir-", "dir-1", "dir--1", "dir-1-", "dir-1-x", "al-1-1", "dir-99999999999-1"})
    EXPECT_FALSE(core::DirectoryId::parse(text)) << text;
}

}  // namespace
}  // namespace kadenza::services::folder_trees
