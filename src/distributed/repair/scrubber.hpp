// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/clock.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/repair/held_copies.hpp"
#include "distributed/repair/pace.hpp"
#include "distributed/repair/repair_book.hpp"
#include "services/library/scrub/scrub.hpp"
#include "services/library/song_store.hpp"

namespace kadenza::distributed::repair {

/// Reads the song from the disk, at the pace, and compares it with its hashes.
core::Task<core::Result<void>> verify_song(services::library::SongStore& songs, Pace& pace, HeldCopy song);

/// Runs services::library::run_scrub() on a store that has no scrub of its own, as the simulator's.
core::Task<void> scrub_store(services::library::SongStore& songs, RepairBook& book, const core::Clock& clock,
                             core::Timers& timers, services::library::ScrubOptions options);

}  // namespace kadenza::distributed::repair
