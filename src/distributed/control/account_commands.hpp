// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/accounts.hpp"
#include "core/users.hpp"
#include "distributed/control/control_server.hpp"

namespace kadenza::distributed::control {

/// What the commands below stand on; `accounts` and `users` outlive the server.
struct AccountParts {
  core::Accounts& accounts;
  core::Users& users;
  std::function<std::vector<std::string>()> urls;  ///< where listeners reach the node; none while it starts
  /// The members that lack a change, as `[{id, name}]`; null on a standalone node.
  std::function<core::Task<boost::json::array>()> unreached;
  std::function<core::Result<void>()> check_writable;         ///< why changes are refused
  std::function<std::string()> host_admin = nullptr;          ///< the user of a command that names none
  std::function<core::Result<void>()> check_links = nullptr;  ///< why a link to the node would not open
};

/// Adds what `kadenza account` asks for (docs/reference/control-socket.md).
void add_account_commands(ControlServer& control, AccountParts parts);

}  // namespace kadenza::distributed::control
