// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>

#include "services/library/editing/editing.hpp"

/// Deletes expired trash permanently. This is the only way in which files leave the library
/// (docs/design/decisions/holds.md), and it has two steps. One node exchanges a row with all of its replicas
/// and marks it as expired. Each replica then deletes its record, and the file goes with the last record that
/// names it. Both steps fail as SongStore::check_expiry() does. Threading as in editing.hpp.
namespace kadenza::services::library {

/// Marks the row as expired. False if it is not in the trash, or has been restored or released anew since it
/// was read. Fails if a replica does not answer, and without `force` as check_expendable() does.
core::Task<core::Result<bool>> mark_expired(const Editing& editing, core::Song row, core::Deadline deadline,
                                            bool force = false);

/// Deletes this node's record of a marked row. Does nothing for another row, or without a record.
core::Task<core::Result<void>> free_expired(const Editing& editing, core::SongId id);

/// Counts `elapsed` towards the retention of this node's trash and of its unused covers and lyrics. Frees the
/// rows that are marked, and marks those that are due. Returns how many it has marked.
core::Task<core::Result<std::size_t>> expire_removals(const Editing& editing, core::Duration elapsed);

}  // namespace kadenza::services::library
