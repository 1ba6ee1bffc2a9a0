// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "core/accounts.hpp"
#include "core/error.hpp"
#include "core/task.hpp"
#include "core/users.hpp"

namespace kadenza::views {

/// Forwards an invitation or sign-in code to the node that issued it. Only the issuer can redeem a code,
/// which keeps it single-use, but the cluster's domain may resolve to any node. Thread-safe. The errors are
/// those of core::Accounts and core::Users, and kUnavailable while the issuer is offline.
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
