// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "services/radio/song_index.hpp"

/// Chooses and orders the songs of a radio. Pure.
namespace kadenza::services::radio {

struct Candidate {
  core::Song song;
  SongIndex::Hit hit;
  double cost = 0;
  bool resembles = false;  ///< by sound or by tags; the others only keep a radio going
};

/// The cost is the logarithm of the scaled distance: about 0 for a near song and 1 for an unrelated one. A
/// song without a vector lies between them. Tags lower the cost a little where the sound is known, and a lot
/// where it is not, so a genre in common cannot outweigh a different sound. The era and the listener's taste
/// decide close cases.
Candidate rate(core::Song song, const SongIndex::Hit& hit, const SeedProfile& seeds, double tie,
               const core::Annotation& mine);

/// Picks up to `limit` songs greedily: by cost, by the distance to the previous pick, and against artists and
/// albums already picked. An artist follows itself only if no other is left. A song is picked in one version,
/// and in none if it is in `heard`, which lists the latest last.
std::vector<core::Song> pick(std::vector<Candidate> candidates, std::span<const core::Song> heard,
                             std::size_t limit, std::uint64_t salt);

}  // namespace kadenza::services::radio
