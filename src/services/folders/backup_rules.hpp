// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

#include "core/message.hpp"
#include "rules/ingest/known_files.hpp"
#include "services/folders/registry.hpp"
#include "services/folders/walk.hpp"

/// Which files of a folder the library reads, and which the backup takes. Paths are relative. Pure.
namespace kadenza::services::folders {

/// Marks a cache directory (https://bford.info/cachedir/).
inline constexpr std::string_view kCacheTagName = "CACHEDIR.TAG";

/// Trash, snapshots, caches, keys, and what `folder repair` and `folder restore` leave behind.
bool stays_on_host(std::string_view path, bool is_directory);
bool is_ignore_file(std::string_view name);
/// Hidden files and those in hidden directories may be backed up, but the library takes nothing from them.
bool is_hidden_path(std::string_view path);
/// Audio that may become a song.
bool is_song_path(std::string_view path);
/// Also hidden and unsupported audio.
bool has_audio_name(std::string_view path);
/// The directory itself, or the album that it is a disc or the artwork of.
std::string album_directory(std::string_view directory);

/// The directories whose companions are backed up: those with audio, and those directly above and below one.
/// An album counts as having the audio of its discs. Audio in the root does not pull in the root's
/// subdirectories, because somebody will add their home directory by mistake.
class MusicDirectories {
 public:
  /// Ignores files that are not audio.
  void note(std::string_view file);
  bool contains(std::string_view directory) const;

 private:
  PathSet with_audio_, above_;
};

/// For a file that is no song.
bool is_backed_up(const FolderSettings& settings, const SeenFile& file, bool near_music);
core::Message gap_reason(rules::ingest::KnownFile::Gap gap);

}  // namespace kadenza::services::folders
