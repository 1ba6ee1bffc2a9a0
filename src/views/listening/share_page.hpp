// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/task.hpp"
#include "views/environment.hpp"
#include "views/request.hpp"
#include "views/response.hpp"

/// Serves the page that a share link opens. It needs no login, and includes the Open Graph tags from which
/// messaging apps build a preview.
namespace kadenza::views::listening {

/// Whether the request is a GET or HEAD of /share/TOKEN, or of the older form /share?token=TOKEN.
bool is_share_page(const Request& request);

/// Returns the player's page. If the link cannot be opened now, the preview is omitted and the player shows
/// why. Does not count as a visit. The environment must have a site.
core::Task<Response> share_page(Environment& environment, Request& request);

}  // namespace kadenza::views::listening
