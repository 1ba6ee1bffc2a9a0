// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <set>
#include <string>
#include <vector>

#include "services/listening/session_document.hpp"

namespace kadenza::services::listening {

/// What a command needs from outside the document.
struct CommandContext {
  core::Principal who;
  core::Principal host;
  core::WallTime now;
  std::vector<core::SessionEntry> entries = {};  ///< for the command's songs that the library has
  core::Principal target = {};                   ///< the command's user
  std::set<std::string> online = {};             ///< accounts that follow the session
  bool sounds = false;                           ///< a device of theirs plays it
};

/// Checks the caller's permission and applies the command, unless the document has it already. Errors as of
/// ListeningSessions::command(); the document must then be discarded. Pure.
core::Result<void> apply_command(const core::SessionCommand& command, const CommandContext& context,
                                 Document& document, const NextStamp& next);

}  // namespace kadenza::services::listening
