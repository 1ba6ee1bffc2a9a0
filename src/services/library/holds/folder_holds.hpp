// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include "services/library/editing/editing.hpp"
#include "services/library/referenced_songs.hpp"

/// Takes and releases the holds of library folders: the hidden rows that keep a folder's files stored.
/// ReferencedSongs states the contract of each operation. Holds are committed on this node alone, and repair
/// makes the other copies. Threading as in editing.hpp.
namespace kadenza::services::library {

core::Task<core::Result<void>> take_hold(const Editing& editing, std::string folder, FolderFile file,
                                         FileSong song, core::Deadline deadline);
core::Task<core::Result<bool>> hold_stored_file(const Editing& editing, std::string folder, FileSong song);
core::Task<core::Result<void>> keep_hold(const Editing& editing, std::string folder, FileSong song);
core::Task<core::Result<void>> release_hold(const Editing& editing, std::string folder, FileSong song,
                                            core::Release release, bool own);
core::Task<core::Result<void>> release_holds(const Editing& editing, std::string folder,
                                             core::Release release, bool own);
core::Task<core::Result<void>> visit_holds_of(const Editing& editing, std::string folder, HoldVisitor visit);

}  // namespace kadenza::services::library
