// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "services/folders/folder_state.hpp"

/// Finds files that need a scan although their stamps are unchanged, above all because of silent corruption.
/// It returns their paths, and the caller queues them for a scan. Runs on the context's strand.
namespace kadenza::services::folders {

/// Hashes the listed files that are due, and returns the paths of those that differ or cannot be read.
///
/// `period` is cut into slices, and a file's hash chooses its slice, so all that a restart must remember is
/// one time. A node that was off catches up, by at most one period. The disk stays idle half of the time.
core::Task<core::Result<std::vector<std::string>>> scrub_folder(FolderState& folder,
                                                                std::chrono::milliseconds period);

/// The paths of the files that changed while their songs were removed, and whose songs have been restored.
core::Task<std::vector<std::string>> files_of_restored_songs(FolderState& folder);

}  // namespace kadenza::services::folders
