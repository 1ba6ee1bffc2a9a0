// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "core/accounts.hpp"
#include "core/error.hpp"
#include "core/task.hpp"
#include "core/users.hpp"

namespace kadenza::views {

/// Only the node that issued an invitation or a sign-in code can redeem it, which keeps it single-use. The
/// domain's name leads to any node, so the others pass the request on. Thread-safe. The errors are those of
/// core::Accounts and core::Users, and kUnavailable while that node is offline.
class CodeRelay {
 public:
  virtual ~CodeRelay() = default;

  /// Whether the code names another member as its issuer.
  virtual bool is_foreign(std::string_view code) const = 0;

  virtual core::Task<core::Result<core::Session>> redeem(std::string code, std::string client) = 0;
  /// Fills in only the role and the expiry.
  virtual core::Task<core::Result<core::Invitation>> find_invitation(std::string code) = 0;
  virtual core::Task<core::Result<core::Session>> accept_invitation(std::string code, std::string name,
                                                                    std::string password, std::string client,
                                                                    core::Receipt receipt) = 0;
};

}  // namespace kadenza::views
