// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "services/library/editing/editing.hpp"

namespace kadenza::services::library {

/// Decides whether a released row may be marked as expired. Only a folder's file that was overwritten, or
/// pruned while a retagged copy stayed, is ever refused: in every other release a person gave up the audio.
///
/// The release of an overwritten file names the hold of its successor, so the versions of a path form a
/// chain. A file passes if a node other than the folder's verifies a whole later version now, and every
/// release between the two has a proof. It also passes if the chain ends in a version that the owner has
/// given up. Whatever is unknown or unreachable refuses, with kConflict and a message for the user.
///
/// Threading as in editing.hpp.
core::Task<core::Result<void>> check_expendable(const Editing& editing, core::Song row,
                                                core::Deadline deadline);

}  // namespace kadenza::services::library
