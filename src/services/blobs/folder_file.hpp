// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "core/ids.hpp"

/// Value types for files that are read in place from a library folder instead of from the blob store.
namespace kadenza::services::blobs {

/// A file in a library folder.
struct FolderFile {
  std::filesystem::path folder;  ///< absolute, and spelt the same in every call
  std::string path;              ///< relative to it; any bytes

  friend bool operator==(const FolderFile&, const FolderFile&) = default;
};

/// A file that had this hash and size when it was read.
struct Reference {
  core::Digest digest;
  std::uint64_t size = 0;
  FolderFile file;
};

/// Whether a blob can be read from a library folder.
enum class ReferenceState : std::uint8_t {
  kNone,
  kAvailable,
  kUnavailable,  ///< each of its files is in an offline folder, or was found changed or gone
};

}  // namespace kadenza::services::blobs
