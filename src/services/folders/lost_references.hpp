// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/error.hpp"
#include "core/task.hpp"
#include "services/folders/folder_state.hpp"

namespace kadenza::services::folders {

/// Has the next scan read again each file that is its song's audio and that the blob store does not refer to,
/// as after the loss of references.log. False if the file list is incomplete, so that this has to be
/// repeated. On the context's strand, between scans.
core::Task<core::Result<bool>> queue_unreferenced_files(FolderState& folder);

}  // namespace kadenza::services::folders
