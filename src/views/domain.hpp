// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "views/router.hpp"

namespace kadenza::views {

std::vector<Route> domain_routes();

}  // namespace kadenza::views
