// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/audio_stream.hpp"
#include "services/folders/folder_state.hpp"

/// Restoring, which needs only a folder's file list. On the context's strand; the list must be
/// loaded.
namespace kadenza::services::folders {

inline constexpr std::size_t kBackupPageFiles = 256;
inline constexpr std::uint64_t kBackupReadBytesMax = 4U << 20U;

struct BackupFile {
  std::string path;
  core::ingest::KnownFile file;
  library::FileSong stored;                  ///< what to ask read_backup() for
  std::optional<core::Message> unavailable;  ///< why the library has no file with its bytes
  std::optional<core::Song> other_rip;
};

/// The next files after the path `after`; none at the end.
core::Task<core::Result<std::vector<BackupFile>>> backup_page(const Context& context, SharedFileList& list,
                                                              std::string after);

/// The start of `range`, at most kBackupReadBytesMax, from whichever node has this audio.
core::Task<core::Result<std::vector<std::uint8_t>>> read_backup(const Context& context, core::SongId song,
                                                                core::Digest audio, core::ByteRange range);

}  // namespace kadenza::services::folders
