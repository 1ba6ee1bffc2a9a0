// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "views/router.hpp"

/// The REST routes that manage accounts. Each function returns a part of the server's route table.
namespace kadenza::views {

/// Users, their passwords, sessions and app passwords.
std::vector<Route> user_routes();
/// Invitations for people and for nodes.
std::vector<Route> invitation_routes();

}  // namespace kadenza::views
