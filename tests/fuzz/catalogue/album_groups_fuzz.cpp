// SPDX-License-Identifier: AGPL-3.0-or-later
// Albums with any tags: grouping shows each song exactly once, and leaves a plain album as it is. A line is a
// song: one byte each for its album, disc, track, length and year, and then its title.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "core/check.hpp"
#include "services/catalogue/grouping/album_groups.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace kadenza::services::catalogue;
  std::vector<AlbumSongs> albums(4);
  std::istringstream lines(std::string(data, data + size));
  std::uint8_t songs = 0;
  for (std::string line; songs < 64 && std::getline(lines, line) && line.size() >= 5;) {
    const auto byte = [&line](std::size_t at) { return static_cast<std::uint8_t>(line[at]); };
    auto& album = albums[byte(0) % albums.size()];
    auto& song = album.songs.emplace_back();
    album.id.bytes[0] = song.id.bytes[0] = ++songs;
    song.tags.disc = byte(1);
    song.tags.track = static_cast<std::uint16_t>(byte(2) < 128 ? byte(2) : 0xff00 + byte(2));  // also huge
    song.properties.duration = std::chrono::seconds(byte(3));
    song.tags.year = byte(4);
    song.tags.title = line.substr(5);
  }
  std::erase_if(albums, [](const AlbumSongs& album) { return album.songs.empty(); });

  std::set<const kadenza::core::Song*> shown;
  for (const auto& group : group_albums(albums)) {
    for (const auto& track : group.tracks) {
      KADENZA_CHECK(!track.copies.empty());
      for (const auto* copy : track.copies) KADENZA_CHECK(shown.insert(copy).second);
    }
  }
  KADENZA_CHECK(shown.size() == songs);

  for (const auto& album : albums) {
    if (!is_plain_album(album)) continue;
    const auto alone = group_albums({&album, 1});
    for (const auto& track : alone.at(0).tracks) {
      const auto& tags = track.copies.front()->tags;
      KADENZA_CHECK(track.copies.size() == 1 && track.disc == tags.disc && track.number == tags.track);
    }
  }
  return 0;
}
