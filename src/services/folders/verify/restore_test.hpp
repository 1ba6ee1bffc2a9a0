// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "services/folders/folder_state.hpp"
#include "services/folders/verify/remote_backup.hpp"

/// Tests a folder's backup by doing what a restore does, from the other nodes alone: it reads their file
/// list, compares it with this node's, and downloads a sample. It changes nothing.
///
/// A file that the other nodes lack is a failure only if the backup has been seen complete since the file was
/// listed. Any other is pending, as most are during a first backup. On the context's strand.
namespace kadenza::services::folders {

struct RestoreTestRequest {
  /// FolderCoverage::last_change when the backup was last seen complete.
  std::optional<core::WallTime> complete_through;
  std::vector<std::string> failed_paths;  ///< of the last test; they are tried first
  bool in_background = false;
  std::uint64_t seed = 0;
  std::optional<std::string> unchecked_from = {};  ///< of the last test
};

struct RestoreTestResult {
  std::optional<core::Message> failure;
  std::vector<std::string> failed_paths;  ///< about 1,000 at most
  std::uint64_t listed = 0;               ///< files that the other nodes' list has
  std::uint64_t restored = 0, restored_bytes = 0;
  std::uint64_t pending = 0;
  /// One bad copy makes others likely, so the other nodes must then read them all. This is the first path
  /// that they have yet to read.
  std::optional<std::string> unchecked_from;
};

/// An error means that the test could not decide, mostly because a node is offline.
core::Task<core::Result<RestoreTestResult>> test_restore(FolderState& folder, RemoteBackup& remote,
                                                         RestoreTestRequest request);

}  // namespace kadenza::services::folders
