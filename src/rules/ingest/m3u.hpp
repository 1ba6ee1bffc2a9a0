// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/error.hpp"
#include "core/listeners/playlists.hpp"

/// Reads and writes extended M3U playlists, including the #KADENZA directives that carry song ids. Unknown
/// directives are ignored, and locations are not resolved to files. The functions are pure and thread-safe.
namespace kadenza::rules::ingest {

/// A path or URL, and what the directives before it say. Texts are in the encoding of the file.
struct M3uEntry {
  std::size_t line = 0;  ///< of the location, from 1
  std::string location;
  std::string label;  ///< of #EXTINF, mostly "Artist - Title"
  std::string artist;
  std::string album;
  std::optional<std::chrono::seconds> duration;
  std::optional<core::SongId> id;  ///< from an earlier export, or in a URL
};

struct M3u {
  std::string name;
  std::vector<M3uEntry> entries;
};

/// `text` has line feeds and no byte order mark. kInvalidArgument for other playlist formats, kTooLarge.
core::Result<M3u> parse_m3u(std::string_view text);

/// Lines to append to a playlist, which tell parse_m3u() the songs of the entries on these lines.
std::string resolved_lines(const std::map<std::size_t, core::SongId>& songs);

/// UTF-8, with paths of the form Artist/Album/01 Title.ext.
std::string write_m3u(const core::Playlist& playlist);

}  // namespace kadenza::rules::ingest
