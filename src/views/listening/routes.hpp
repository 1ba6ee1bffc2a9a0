// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "views/router.hpp"

/// The REST routes of personal data (docs/guides/personal-data.md). Each function returns a part of the
/// server's route table.
namespace kadenza::views::listening {

std::vector<Route> annotation_routes();
std::vector<Route> backup_routes();
std::vector<Route> import_routes();
std::vector<Route> listening_session_routes();
std::vector<Route> people_routes();
std::vector<Route> playback_routes();
std::vector<Route> playlist_routes();
std::vector<Route> radio_routes();
std::vector<Route> recommendation_routes();
std::vector<Route> scrobbling_routes();
std::vector<Route> share_routes();

}  // namespace kadenza::views::listening
