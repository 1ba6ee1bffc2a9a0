// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <set>
#include <string>

#include "core/error.hpp"
#include "core/task.hpp"
#include "services/folders/folder_state.hpp"

namespace kadenza::services::folders {

/// Has the next scan read again each file that is its song's audio and that the blob store does not refer to,
/// as after the loss of references.log. False if the file list is incomplete, so that this has to be
/// repeated. On the context's strand, between scans.
core::Task<core::Result<bool>> queue_unreferenced_files(FolderState& folder);

/// The same for the files that have failed a verification. Their stamps may be as before: bits rot, and
/// exFAT stores no change time. Returns the directories to scan.
core::Task<std::set<std::string>> queue_failed_files(FolderState& folder);

}  // namespace kadenza::services::folders
