// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "services/library/editing/editing.hpp"

namespace kadenza::services::library {

/// Adds an `album_qualifier` to `values` if they would move the song's album onto another copy of it, which
/// would then have its tracks twice. Every song of the album gets the same one, in whatever order they are
/// retagged. Threading as in editing.hpp.
core::Task<core::Result<core::TagValues>> with_free_edition(const Editing& editing, core::Song song,
                                                            core::TagValues values);

}  // namespace kadenza::services::library
