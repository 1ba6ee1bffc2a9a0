// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/music_library.hpp"

namespace kadenza::core {

/// The hash of the artist's picture; kNotFound if there is none. `library` must outlive the call.
Task<Result<Digest>> find_artist_picture(MusicLibrary& library, ArtistId id, Deadline deadline);

}  // namespace kadenza::core
