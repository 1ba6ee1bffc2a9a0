// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "services/folders/folder_state.hpp"

/// Completes what a scan of an earlier release, or one that was interrupted, has left without proof. Both
/// steps stream the saved list, and load it only if they find work. They may take hours, and run beside scans
/// on the context's strand.
namespace kadenza::services::folders {

/// Passes to supersede() the overwritten versions that are in the trash without proof, or still held without
/// an entry. While the folder is `offline`, it leaves those whose proof needs a decode. kUnavailable until
/// this node knows the whole list.
core::Task<core::Result<void>> review_overwritten(FolderState& folder, bool offline = false);

/// Reads the files whose entries lack a packet hash, and decodes once those whose
/// checksums a scan cannot verify. It reads for half of the time at most.
core::Task<core::Result<void>> review_audio(FolderState& folder);

}  // namespace kadenza::services::folders
