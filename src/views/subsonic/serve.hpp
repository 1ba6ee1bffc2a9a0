// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

#include "core/task.hpp"
#include "views/dispatch.hpp"
#include "views/environment.hpp"
#include "views/request.hpp"

namespace kadenza::views::subsonic {

/// Answers a GET, HEAD or POST under /rest (docs/reference/subsonic.md); failures are Subsonic error
/// responses. Apps use GET and POST interchangeably, so `request.method` becomes GET for a read and POST for
/// a write.
core::Task<Dispatched> serve(Environment& environment, Request& request);

/// The error response to a request that cannot be parsed, in the format that `raw_target` asks for.
Response refusal(const Environment& environment, std::string_view raw_target, core::Error error);

}  // namespace kadenza::views::subsonic
