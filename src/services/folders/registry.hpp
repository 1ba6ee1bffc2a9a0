// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "core/error.hpp"

/// Stores the settings of this node's library folders in folders/folders.json
/// (docs/reference/formats/folders.md). Saving replaces the file atomically. The functions block, and the
/// caller serialises them.
namespace kadenza::services::folders {

inline constexpr std::size_t kFoldersMax = 64;
inline constexpr std::size_t kExclusionsMax = 100;

struct FolderSettings {
  std::string id;
  std::string path;   ///< absolute and UTF-8, without a slash at the end
  std::string owner;  ///< a core::owner_key(); empty until the node knows an admin
  std::vector<std::string> exclude;
  std::string encoding;
  std::uint64_t epoch = 0;  ///< as ListedFolder::epoch
  bool guess = true;
  /// Companions, hidden and refused files are backed up too. An upgrade alone must not send them to friends.
  bool companions = true;
  bool disc_images = true;  ///< likewise
  bool all_files = false;
  std::vector<std::string> erased =
      {};                   ///< relative paths, any bytes; unlike `exclude`, no `add` replaces them
  bool configured = false;  ///< it comes and goes with `serve.folder`
  bool removed = false;     ///< remembered, so that adding the path again continues its file list
  std::vector<std::string> erased_hashes = {};  ///< the erased_path_hash() of what earlier readers erased
  /// `exclude` is replicated. An upgrade alone must not show it to friends.
  bool shares_exclusions = true;
  bool browsable = false;
  std::string label = {};  ///< the name of its root for those who browse it; may be empty

  friend bool operator==(const FolderSettings&, const FolderSettings&) = default;
};

/// Empty if the file is missing. kCorrupted if it cannot be parsed.
core::Result<std::vector<FolderSettings>> load_registry(const std::filesystem::path& file);
core::Result<void> save_registry(const std::filesystem::path& file,
                                 const std::vector<FolderSettings>& folders);

}  // namespace kadenza::services::folders
