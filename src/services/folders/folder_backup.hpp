// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/audio_stream.hpp"
#include "services/folders/folder_state.hpp"

/// Restoring and pruning, which need only a folder's file list. On the context's strand; the list must be
/// loaded.
namespace kadenza::services::folders {

inline constexpr std::size_t kBackupPageFiles = 256;
inline constexpr std::uint64_t kBackupReadBytesMax = 4U << 20U;

struct BackupFile {
  std::string path;
  core::ingest::KnownFile file;              ///< with at least one song
  std::optional<core::Message> unavailable;  ///< why the library has no file with its bytes
  std::optional<core::Song> other_rip;
};

/// The next files after the path `after`; none at the end.
core::Task<core::Result<std::vector<BackupFile>>> backup_page(const Context& context, SharedFileList& list,
                                                              std::string after);

/// The start of `range`, at most kBackupReadBytesMax, from whichever node has this audio.
core::Task<core::Result<std::vector<std::uint8_t>>> read_backup(const Context& context, core::SongId song,
                                                                core::Digest audio, core::ByteRange range);

struct PruneRequest {
  core::Principal owner;
  bool whole_folder = false;  ///< the folder was removed, so all its files count as deleted
  bool with_copies = false;
  bool dry_run = false;
  std::set<core::SongId> in_other_folders = {};
};

struct Pruned {
  std::uint64_t removed = 0, kept = 0;
  std::vector<core::Song> songs;  ///< the first 1,000 of the removed ones
  std::vector<core::Message> warnings;
};

/// Removes the songs of deleted files from the library, and those files from the list. A song stays if a
/// present file has it or it plays another file, and without `with_copies` unless every node says that it has
/// no copy. With a copy, it must be the owner's. A removal can be undone for core::kRetention.
core::Task<core::Result<Pruned>> prune_list(const Context& context, SharedFileList& list,
                                            PruneRequest request);

}  // namespace kadenza::services::folders
