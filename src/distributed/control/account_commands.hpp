// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "distributed/control/control_server.hpp"
#include "services/accounts/password_accounts.hpp"

namespace kadenza::distributed::control {

/// What the commands below stand on; `accounts` outlives the server.
struct AccountParts {
  services::accounts::PasswordAccounts& accounts;
  boost::asio::any_io_executor blocking;           ///< a pool that may block
  std::function<std::vector<std::string>()> urls;  ///< where listeners reach the node; none while it starts
  /// The members that lack a change, as `[{id, name}]`; null on a standalone node.
  std::function<core::Task<boost::json::array>()> unreached;
};

/// Adds what `kadenza account` asks for: account.list, .add, .password, .remove and .link
/// (docs/control-socket.md).
void add_account_commands(ControlServer& control, AccountParts parts);

}  // namespace kadenza::distributed::control
