// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/amendments.hpp"

/// A row's amendments list the album and artist ids that corrections have given the song, so that a node
/// resolves them even if it never saw those tags. Pure functions.
namespace kadenza::services::catalogue {

/// The short_hash() of the album id (0 without album), the listed artist's id and each credited artist's id.
using GroupIds = std::vector<std::uint64_t>;
GroupIds group_ids(const core::Tags& tags);

std::vector<GroupIds> former_ids(const core::Song& row);

/// The amendment that adds the ids of `tags` to the row's list, unless they are there. In a full list it
/// overwrites the oldest entry.
std::optional<core::Amendment> former_ids_amendment(const core::Song& row, const core::Tags& tags,
                                                    core::WallTime now);

}  // namespace kadenza::services::catalogue
