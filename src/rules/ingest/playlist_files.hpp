// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/listeners/playlists.hpp"

/// Creates and updates playlists from M3U and .nsp (Navidrome smart playlist) files. A PlaylistMark links a
/// synced playlist to its file, so importing the file again creates no duplicate. The caller reads the file
/// and resolves its entries. `listeners` must outlive the calls.
namespace kadenza::rules::ingest {

inline constexpr std::size_t kPlaylistFileBytesMax = 16U << 20U;

bool is_playlist_name(std::string_view name);
/// Whether it is a smart playlist file. Implies is_playlist_name().
bool is_nsp_name(std::string_view name);

/// The form in which paths are compared: Windows and macOS may spell one in another case or Unicode form.
std::string path_key(const std::string& path);

/// What a library folder knows about one of its playlist files.
struct FolderPlaylist {
  std::string folder;                             ///< its id
  std::string path;                               ///< relative to it
  std::set<std::string> other_folders;            ///< the ids of those whose playlists are not to be touched
  std::optional<std::vector<core::SongId>> base;  ///< the file's songs at the last sync, if they are known
  bool is_new = true;                             ///< no earlier scan has seen the file
  bool is_complete = true;                        ///< every entry is a song
};

struct PlaylistFile {
  std::string source;  ///< its absolute path; any bytes
  std::string name;    ///< empty: the file's name
  std::vector<core::SongId> songs;
  std::optional<std::string> nsp;  ///< the content of an .nsp file, which stands for name and songs
  std::optional<FolderPlaylist> in_folder;
};

struct SyncedPlaylist {
  enum class Change : std::uint8_t { kCreated, kUpdated, kUnchanged };

  core::PlaylistInfo info;
  Change change = Change::kUnchanged;
};

/// The caller's playlist that sync_playlist() made of the file at `source`, which has `songs`.
core::Task<core::Result<std::optional<core::PlaylistInfo>>> find_synced_playlist(
    core::Playlists& listeners, core::Principal who, std::string source, std::vector<core::SongId> songs,
    core::Deadline deadline);

/// Makes a private playlist of the file, or updates the one made earlier, also if the file has moved. Edits
/// that were made in Kadenza stay until the file's songs or rules change; a library folder's songs are then
/// merged with them. Only its folder updates such a playlist. An .nsp file may make a playlist shared.
/// Errors are those of Playlists and of parse_nsp().
core::Task<core::Result<SyncedPlaylist>> sync_playlist(core::Playlists& listeners, core::Principal who,
                                                       PlaylistFile file, core::Deadline deadline);

struct NspImport {
  std::string text;
  std::string source;                          ///< its path, which names a playlist that has no other name
  std::optional<std::string> name;             ///< instead of the file's
  std::optional<core::Visibility> visibility;  ///< likewise
  bool replace = false;
};

/// Makes a smart playlist of an .nsp file, unless the caller has one of that name. If that one has other
/// rules, it needs `replace` (kConflict). Other errors are those of Playlists and of parse_nsp().
core::Task<core::Result<SyncedPlaylist>> import_nsp(core::Playlists& listeners, core::Principal who,
                                                    NspImport file, core::Deadline deadline);

}  // namespace kadenza::rules::ingest
