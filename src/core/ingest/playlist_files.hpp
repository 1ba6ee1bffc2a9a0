// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/listeners.hpp"

/// The M3U files that lie among the music.
namespace kadenza::core::ingest {

inline constexpr std::size_t kPlaylistFileBytesMax = 16U << 20U;

bool is_playlist_name(std::string_view name);

/// The absolute paths that an entry of the playlist at the absolute path `playlist` may mean, the most
/// literal first. `location` is as parse_m3u() gives it. None for a URL of another scheme than file. Pure.
std::vector<std::string> entry_paths(std::string_view playlist, std::string_view location);

/// The form in which paths are compared: Windows and macOS may spell one in another case or Unicode form.
std::string path_key(const std::string& path);

struct PlaylistFile {
  std::string source;  ///< its absolute path; any bytes
  std::string name;    ///< empty: the file's name
  std::vector<SongId> songs;
};

struct SyncedPlaylist {
  enum class Change : std::uint8_t { kCreated, kUpdated, kUnchanged };

  PlaylistInfo info;
  Change change = Change::kUnchanged;
};

/// The caller's playlist that sync_playlist() made of the file at `source`.
Task<Result<std::optional<PlaylistInfo>>> find_synced_playlist(Listeners& listeners, Principal who,
                                                               std::string source, Deadline deadline);

/// Makes a private playlist of the file, or updates the one made earlier, also if the file has moved. Edits
/// that were made in Kadenza stay until the file's songs change. Errors are those of Listeners.
Task<Result<SyncedPlaylist>> sync_playlist(Listeners& listeners, Principal who, PlaylistFile file,
                                           Deadline deadline);

}  // namespace kadenza::core::ingest
