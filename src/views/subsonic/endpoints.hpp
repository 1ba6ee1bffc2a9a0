// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "views/subsonic/call.hpp"

/// The table of Subsonic endpoints that serve() dispatches to, in groups by subject.
namespace kadenza::views::subsonic {

// One function per source file. middleware::is_repeatable() tells reads from writes by endpoint name.
std::vector<Endpoint> annotation_endpoints();
std::vector<Endpoint> browsing_endpoints();
std::vector<Endpoint> jukebox_endpoints();
std::vector<Endpoint> list_endpoints();
std::vector<Endpoint> lyrics_endpoints();
std::vector<Endpoint> media_endpoints();
std::vector<Endpoint> playlist_endpoints();
std::vector<Endpoint> queue_endpoints();
std::vector<Endpoint> search_endpoints();
std::vector<Endpoint> sharing_endpoints();
std::vector<Endpoint> system_endpoints();
std::vector<Endpoint> transcode_decision_endpoints();
std::vector<Endpoint> unsupported_endpoints();

}  // namespace kadenza::views::subsonic
