// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>

#include "core/listeners/stars_and_plays.hpp"
#include "core/music_library.hpp"
#include "services/listeners/store.hpp"

namespace kadenza::services::listeners {

/// What transfer_plays() works on. `listeners` keeps its data in `store`.
struct PlayStorage {
  core::StarsAndPlays& listeners;
  Store& store;
  core::MusicLibrary& library;
  const core::Clock& clock;
};

/// Moves a user's plays and imported counts from each key of `successors` to its value, which must not be a
/// key itself. Of two imported counts the greater stays. `current` are the user's annotations. After a
/// failure some may have moved, and repeating the call counts none twice. Thread-safe; the references must
/// outlive the task.
core::Task<core::Result<void>> transfer_plays(PlayStorage storage, core::Principal who,
                                              const core::Annotations& current,
                                              const std::map<core::SongId, core::SongId>& successors,
                                              core::Deadline deadline);

}  // namespace kadenza::services::listeners
