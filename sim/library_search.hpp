// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>

#include "sim/library_world.hpp"

namespace kadenza::sim {

// For worlds with LibraryOptions::partial_indexes; otherwise these do nothing.

/// Begins a search through a host that runs. Whatever fails, it must answer by its deadline, with no song
/// twice.
void search_during_faults(LibraryWorld& world);

/// A host that does not index exactly the shards placed on it.
std::optional<std::string> misplaced_shards(LibraryWorld& world);

/// For a cluster that is whole: paging through any host finds every acknowledged song exactly once, no
/// removed one, and all in one order. Runs the world.
void check_searches(LibraryWorld& world);

}  // namespace kadenza::sim
