// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <string>

#include "core/error.hpp"
#include "core/task.hpp"
#include "views/environment.hpp"
#include "views/response.hpp"

namespace kadenza::views {

/// Appends the next piece of a body; false when it was the last. Runs on the connection's loop, also after
/// the handler has returned, so it owns what it needs apart from the Environment and the Request.
using NextPage = std::function<core::Task<core::Result<bool>>(std::string& body)>;

/// Gives `response` a body that may be too large for memory. The first 8 MiB are built at once, so that most
/// bodies have a length and most errors a status. The rest is built as the client reads it, and an error then
/// aborts the connection.
core::Task<core::Result<Response>> with_paged_body(Environment& environment, Response response,
                                                   NextPage next);

}  // namespace kadenza::views
