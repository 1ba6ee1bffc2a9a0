// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>

namespace kadenza::services::catalogue {

/// Catalogue::age_removals() returns at most this many rows, by ascending id. After a full page, the next
/// call continues behind it, even after a restart.
inline constexpr std::size_t kExpiryPageRows = 1000;

}  // namespace kadenza::services::catalogue
