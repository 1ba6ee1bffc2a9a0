// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/accounts.hpp"
#include "services/accounts/account_book.hpp"
#include "services/accounts/password.hpp"

namespace kadenza::services::accounts {

core::Error account_disabled();

/// Log-ins by name and password, over a book of users and sessions.
///
/// Thread-safe. Passwords are hashed on `blocking`, one at a time (so guessing them costs a stranger's time,
/// not the node's memory); authenticate() reads memory only and takes about a microsecond. Tokens are
/// random, kept as their SHA-256; they expire 90 days after their last use. One-time codes, and how long
/// a name must wait after failures, are this node's own.
class PasswordAccounts : public core::Accounts {
 public:
  struct Config {
    boost::asio::any_io_executor blocking;  ///< a pool that may block; stopped before the book goes
    const core::Clock* clock = nullptr;     ///< must outlive the pool
    PasswordCost cost = {};
  };

  PasswordAccounts(std::shared_ptr<AccountBook> book, Config config);

  /// Blocking. Creates the first user with a generated password, which is returned: to be shown once, then
  /// forgotten.
  core::Result<std::string> create_first_user();

  /// A bearer token of the administrator for the operator's own command line; made anew by each process and
  /// never stored by this object.
  std::string local_token() const;

  /// Blocking, for the operator's commands. kConflict when the name is taken, kInvalidArgument for a name or
  /// password that cannot be accepted.
  core::Result<StoredUser> create_user(std::string_view name, std::string_view password, core::Role role);
  /// Blocking. Ends the user's sessions, and the wait after wrong passwords. kNotFound for an unknown name.
  core::Result<void> set_password(std::string_view name, std::string_view password);
  /// Blocking. kNotFound; kConflict when no enabled administrator would be left.
  core::Result<void> update_user(std::string_view name, const core::UserUpdate& update);
  /// Blocking. Ends the user's sessions. kNotFound for an unknown name, kConflict for the last administrator.
  core::Result<void> remove_user(std::string_view name);
  /// Waits until the nodes that can be reached know what the calls above have written; not for long.
  core::Task<void> spread();

  /// What new invitation and sign-in codes begin with, so that other nodes can tell who issued them.
  void set_code_prefix(std::string prefix);
  std::string code_prefix() const;

  AccountBook& book() const;
  const Config& config() const;
  /// Checks a password under the rate limits, with the errors of log_in(). Without one, it counts a failure.
  /// Failures of apps are counted apart, so that an app that retries a revoked password cannot lock its owner
  /// out of the player.
  core::Task<core::Result<StoredUser>> verify(std::string name, std::optional<std::string> password,
                                              std::string source, bool from_app = false);
  /// For a user whom the caller has authenticated.
  core::Task<core::Result<core::Session>> open_session(std::string name, std::string client);

  core::Task<core::Result<core::Session>> log_in(std::string user, std::string password, std::string source,
                                                 core::Deadline deadline, std::string client = {}) override;
  core::Task<core::Result<core::Session>> redeem(std::string code, core::Deadline deadline,
                                                 std::string client = {}) override;
  core::Task<core::Result<std::string>> one_time_code(core::Principal principal,
                                                      core::Deadline deadline) override;
  core::Task<core::Result<void>> log_out(std::string token, core::Deadline deadline,
                                         core::Receipt receipt = {}) override;
  core::Result<core::Principal> authenticate(std::string_view token) const override;
  core::Result<core::Principal> principal_of(std::string_view user) const override;

 private:
  struct State;

  core::Task<core::Result<core::Session>> open_session_of(StoredUser user, std::string client);

  std::shared_ptr<State> state_;  ///< shared with what waits on the pool
};

}  // namespace kadenza::services::accounts
