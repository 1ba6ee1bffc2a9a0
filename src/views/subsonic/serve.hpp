// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/task.hpp"
#include "views/dispatch.hpp"
#include "views/environment.hpp"
#include "views/request.hpp"

namespace kadenza::views::subsonic {

/// Answers a GET, HEAD or POST under /rest (docs/apps.md); failures are Subsonic error responses. Apps use
/// GET and POST interchangeably, so `request.method` becomes GET for a read and POST for a write.
core::Task<Dispatched> serve(Environment& environment, Request& request);

}  // namespace kadenza::views::subsonic
