// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>

#include "core/task.hpp"
#include "views/subsonic/call.hpp"
#include "views/subsonic/credentials.hpp"

namespace kadenza::views::subsonic {

/// Checks the protocol version and the credentials, and sets `call.request.principal` if there is no failure.
core::Task<std::optional<Failure>> authenticate(Call& call);

}  // namespace kadenza::views::subsonic
