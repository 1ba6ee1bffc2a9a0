// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/task.hpp"
#include "views/environment.hpp"
#include "views/request.hpp"
#include "views/response.hpp"

namespace kadenza::views::listening {

/// A GET or HEAD of /share/TOKEN, or of /share?token=TOKEN as earlier releases issued it.
bool is_share_page(const Request& request);

/// The player's page with a link preview (Open Graph). It has none if the link cannot be opened now, and the
/// player then shows why. Counts no visit. The environment must have a site.
core::Task<Response> share_page(Environment& environment, Request& request);

}  // namespace kadenza::views::listening
