// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <vector>

#include "core/error.hpp"
#include "core/task.hpp"
#include "services/folders/folder_state.hpp"

/// Recognises a deleted file that another encoding has replaced, such as an MP3 after a FLAC rip. That is a
/// guess, so it releases nothing: the file raises no alarm, and a plain restore leaves it out. On the
/// context's strand.
namespace kadenza::services::folders {

/// The present files that have replaced the deleted entry at `path`. Pure.
std::vector<std::string> replacements_of(const rules::ingest::KnownFiles& known, const std::string& path);

/// Brings KnownFile::replaced_by up to date, in the scan of the time `now`. The list must be loaded, and the
/// caller saves it. Fails as the library does.
core::Task<core::Result<void>> note_upgrades(FolderState& folder, core::WallTime now);

}  // namespace kadenza::services::folders
