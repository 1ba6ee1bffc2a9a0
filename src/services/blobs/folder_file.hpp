// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <string>

namespace kadenza::services::blobs {

/// A file in a library folder.
struct FolderFile {
  std::filesystem::path folder;  ///< absolute, and spelt the same in every call
  std::string path;              ///< relative to it; any bytes

  friend bool operator==(const FolderFile&, const FolderFile&) = default;
};

}  // namespace kadenza::services::blobs
