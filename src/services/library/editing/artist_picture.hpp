// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/accounts.hpp"
#include "core/music_library.hpp"

/// An artist's picture is an attachment that a song of the artist names in an amendment, so it is replicated,
/// repaired and freed as a corrected cover is (docs/design/decisions/consistency.md).
namespace kadenza::services::library {

struct Editing;

/// Makes `picture` that of the song's album artist, and returns the song's row. Does nothing if `by` may not
/// change the song, or if it has a picture and `replace` is false. `editing` must outlive the call.
core::Task<core::Result<core::Song>> attach_artist_picture(const Editing& editing, core::Song song,
                                                           core::Image picture, core::Principal by,
                                                           bool replace, core::Deadline deadline);

}  // namespace kadenza::services::library
