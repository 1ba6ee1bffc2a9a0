// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <vector>

#include "services/folders/folder_state.hpp"

/// A folder's former reader keeps changing the file list and releasing holds until it learns of the takeover.
/// The new reader's scans skip unchanged files, so they would not notice. Runs on the context's strand.
namespace kadenza::services::folders {

/// A former reader that is cut off overwrites the folder's entry in the list of folders. So each takeover is
/// also recorded under a key of its own. This records that of `own`, if it is one, and returns the latest.
core::Task<core::Result<file_lists::ListedFolder>> latest_reader(const Context& context,
                                                                 file_lists::ListedFolder own,
                                                                 core::Deadline deadline);

/// Whether a file that has lost its list entry was pruned or moved, and is still held or in the trash. False
/// if it was erased, or if that cannot be ruled out now. Reads the file.
core::Task<bool> may_list_again(FolderState& folder, std::string path);

/// The scanned files that the saved list no longer describes. Reading them again restores their entries and
/// holds. Call it between scans. kUnavailable if the list is incomplete.
core::Task<core::Result<std::vector<std::string>>> files_to_list_again(FolderState& folder);

}  // namespace kadenza::services::folders
