// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/clock.hpp"
#include "core/song.hpp"
#include "core/task.hpp"
#include "services/library/song_store.hpp"

namespace kadenza::services::library {

/// Whether this node holds the song with this audio and its disk still has all bytes of it: reads them.
/// False also when that takes longer than the deadline. `songs` and `clock` must outlive the call.
core::Task<bool> has_whole_copy(SongStore& songs, core::Song song, const core::Clock& clock,
                                core::Deadline deadline);

/// False if a record of this file can only be read from a library folder, or if that cannot be told.
core::Task<bool> is_in_store(SongStore& songs, core::Digest file);

}  // namespace kadenza::services::library
