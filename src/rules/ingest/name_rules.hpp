// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

/// Classifies directory entries by name as audio, hidden or other, for uploads and library folders. The
/// functions are pure and thread-safe. web/src/upload/names.ts has the same rules, and
/// tests/unit/interface/upload_names.json tests both.
namespace kadenza::rules::ingest {

enum class FileKind : std::uint8_t {
  kAudio,        ///< sent; the node checks the content
  kUnsupported,  ///< audio in a format that no node accepts
  kHidden,       ///< audio with a hidden name
  kOther,
  kMetadata,  ///< ".DS_Store", "._Song.mp3": not reported
};

FileKind file_kind(std::string_view name);

/// Also true of recycle bins, snapshots and other system folders.
bool is_hidden_folder(std::string_view name);

/// In lower case and with the dot; empty if there is none.
std::string lower_extension(std::string_view name);

}  // namespace kadenza::rules::ingest
