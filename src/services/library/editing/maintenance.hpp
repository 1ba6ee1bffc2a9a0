// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/timers.hpp"
#include "services/library/editing/editing.hpp"
#include "services/library/holds/expiry.hpp"

/// Background maintenance of stored songs: re-reading tags after a parser upgrade, resolving alternates and
/// expiring the trash. Threading and lifetimes as in editing.hpp.
namespace kadenza::services::library {

/// Reads the files again that an older tag reader has read. False if some must be tried again.
core::Task<bool> reread_songs(const Editing& editing, const core::Clock& clock, core::Timers& timers);

/// Returns the tags to change in a stored song after its file was parsed again. Fills gaps and corrects
/// values that an older reader is known to have garbled; any other value may have come from the uploader and
/// stays. Pure.
core::TagValues reread_values(const core::Tags& stored, const core::Tags& read);

/// The same for a song that parser version 2 has read: only the fields that it did not know, and genres that
/// it did not split.
core::TagValues reread_credits(const core::Tags& stored, const core::Tags& read);

/// Re-reads songs, settles alternates and expires the trash for as long as the node runs. Ends by
/// cancellation. `clock` is the one that `timers` follow.
core::Task<void> maintain_songs(const Editing& editing, const core::Clock& clock, core::Timers& timers);

}  // namespace kadenza::services::library
