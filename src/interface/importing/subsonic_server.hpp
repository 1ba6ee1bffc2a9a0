// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include "core/task.hpp"
#include "rules/importing/history.hpp"

namespace kadenza::interface {

struct SubsonicLogin {
  std::string url, user, password;
};

/// Reads one user's data from a Subsonic server, and changes nothing there. Only the command line does this,
/// so that no user can make a node contact an address. kInvalidArgument if it refuses; kUnavailable;
/// kTooLarge.
core::Task<core::Result<rules::importing::History>> fetch_subsonic(SubsonicLogin login,
                                                                   bool server_play_counts);

}  // namespace kadenza::interface
