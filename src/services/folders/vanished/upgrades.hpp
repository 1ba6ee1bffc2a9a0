// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/error.hpp"
#include "core/task.hpp"
#include "services/folders/folder_state.hpp"
#include "services/folders/scanning/walk.hpp"

/// Recognises a deleted file that another encoding has replaced, such as an MP3 after a FLAC rip. That is a
/// guess, so it releases nothing: the file raises no alarm, and a plain restore leaves it out. On the
/// context's strand.
namespace kadenza::services::folders {

/// The present files that have replaced the deleted entry at `path`. Pure.
std::vector<std::string> replacements_of(const rules::ingest::KnownFiles& known, const std::string& path);

/// Brings KnownFile::replaced_by up to date, in the scan of the time `now`. The list must be loaded, and the
/// caller saves it. Fails as the library does.
core::Task<core::Result<void>> note_upgrades(FolderState& folder, core::WallTime now);

using FilesByPath = std::map<std::string, rules::ingest::KnownFile>;

/// The paths of those `deleted` recordings whose songs are all in `present` files that came in their place,
/// and are about as large: an image that was split into tracks, or an MP3 of exactly the same length that was
/// renamed after mp3gain. Unlike an upgrade, this only spares the alarm: a restore still writes them. Fails
/// as the library does.
core::Task<core::Result<PathSet>> find_reworked(const Context& context, FilesByPath deleted,
                                                FilesByPath present);

/// The paths of the replaced files, by those of their successors. Pure.
std::multimap<std::string, std::string> replaced_files(const rules::ingest::KnownFiles& known);

/// A successor may become another song when it moves. `replaced` is from before the moves.
void follow_moved_upgrades(FolderState& folder, const std::multimap<std::string, std::string>& replaced,
                           const std::map<std::string, std::string>& moved);

}  // namespace kadenza::services::folders
