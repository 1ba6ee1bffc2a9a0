// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/song.hpp"

/// Decides which albums are versions of one, and which of their songs are one track
/// (docs/reference/grouping.md). Pure.
namespace kadenza::services::catalogue {

/// Larger albums are dumps of unsorted files, and are shown as they are.
inline constexpr std::size_t kGroupedSongsMax = 500;

struct AlbumSongs {
  core::AlbumId id;
  std::vector<core::Song> songs;  ///< not empty
};

/// Points into the albums that it was made from.
struct AlbumGroup {
  struct Track {
    std::vector<const core::Song*> copies;  ///< in the order of preference
    std::uint16_t disc = 0, number = 0;
  };

  std::vector<const AlbumSongs*> versions;  ///< the lead first
  std::vector<Track> tracks;                ///< in playing order; every song of every version is in one
};

/// `albums` have equal folded names. They are taken fullest first, then oldest, and each joins the first
/// group that has most of its tracks. Neither their order nor that of their songs matters.
std::vector<AlbumGroup> group_albums(std::span<const AlbumSongs> albums);

/// Whether this is one person's copy with a number of its own for each song. Alone, group_albums() leaves
/// such an album as it is, and this tells so without comparing each pair of songs.
bool is_plain_album(const AlbumSongs& album);

}  // namespace kadenza::services::catalogue
