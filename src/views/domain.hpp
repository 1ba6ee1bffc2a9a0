// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "views/router.hpp"

/// The administrators' routes at /api/v1/domain, which show, set and remove the cluster's domain through
/// DomainSource. On a standalone node, changes fail with kConflict.
namespace kadenza::views {

std::vector<Route> domain_routes();

}  // namespace kadenza::views
