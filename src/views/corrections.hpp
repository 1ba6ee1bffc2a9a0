// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "views/router.hpp"

namespace kadenza::views {

/// Editing, removing and restoring songs and albums; lyrics; album loudness.
std::vector<Route> correction_routes();

}  // namespace kadenza::views
