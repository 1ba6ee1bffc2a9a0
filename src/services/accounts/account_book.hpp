// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/accounts.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/profile.hpp"
#include "core/task.hpp"
#include "core/users.hpp"
#include "services/accounts/sessions.hpp"

namespace kadenza::services::accounts {

/// The user that the first start creates.
inline constexpr std::string_view kFirstUser = "admin";

struct StoredUser {
  std::string name;  ///< at creation
  std::string password_hash;
  core::Role role = core::Role::kListener;
  bool disabled = false;
  std::string account_id = {};  ///< as in core::Principal
  std::string renamed_to = {};  ///< likewise
  core::Profile profile = {};

  core::Principal principal() const { return {name, role, account_id, renamed_to}; }
  std::string key() const { return core::account_key(name, account_id); }
  const std::string& login() const noexcept { return renamed_to.empty() ? name : renamed_to; }
  friend bool operator==(const StoredUser&, const StoredUser&) = default;
};

/// Absent members stay as they are.
struct UserChange {
  std::optional<std::string> password_hash = {};
  std::optional<core::Role> role = {};
  std::optional<bool> disabled = {};
  core::Profile profile = {};
};

core::Error unknown_user(std::string_view name);
/// kConflict if `name` is the same as the login name of one of `users` by comparable_name().
core::Result<void> check_name_free(std::string_view name, const std::vector<StoredUser>& users);
/// For a login whose user was changed while the password was being checked.
core::Error user_changed();
core::Error secret_locked();

/// Where users, log-ins and app passwords are written down: a file, or what many nodes share. Thread-safe.
/// Questions are answered from memory; writes block, and are durable on this node when they return.
/// A user is named by login name or by key.
class AccountBook {
 public:
  virtual ~AccountBook() = default;

  virtual std::vector<StoredUser> users() const = 0;
  virtual std::optional<StoredUser> user(std::string_view name) const = 0;
  /// Whom a login with this name can mean: the user who has it, then those who were renamed from it.
  virtual std::vector<StoredUser> users_called(std::string_view name) const = 0;
  /// As whom the commands on this node's host act. A library that has joined a cluster keeps its own.
  virtual std::optional<StoredUser> host_admin() const { return user(kFirstUser); }
  /// The keys of the accounts that were removed. They are never used again.
  virtual std::vector<std::string> removed_accounts() const = 0;
  /// Chooses the account id. kConflict when the name is taken, or in a cluster was that of a removed user.
  virtual core::Result<StoredUser> add_user(StoredUser user) = 0;
  /// A new password, or disabling, ends the user's sessions. kNotFound.
  virtual core::Result<void> update_user(std::string_view name, const UserChange& change) = 0;
  /// With the user's sessions and app passwords. kNotFound.
  virtual core::Result<void> remove_user(std::string_view name) = 0;

  /// None for an unknown or expired token. `hash` is its SHA-256.
  virtual std::optional<Sessions::Check> check(std::string_view token, const core::Digest& hash,
                                               core::WallTime now) const = 0;
  virtual std::vector<StoredSession> sessions(std::string_view user, core::WallTime now) const = 0;
  /// Returns the token. user_changed() unless the user is enabled and still has that password; kNoSpace as
  /// for Sessions::add().
  virtual core::Result<std::string> add_session(const StoredUser& user, std::string client,
                                                core::WallTime now) = 0;
  virtual core::Result<void> remove_sessions(const std::vector<core::Digest>& tokens) = 0;
  /// All but `kept`, including those that have not reached this node. kNotFound.
  virtual core::Result<void> remove_other_sessions(std::string_view user, const core::Digest& kept) = 0;
  /// Writes down that the session was used; check() said that this is worth it.
  virtual core::Result<void> renew_session(const core::Digest& token, core::WallTime now) = 0;

  /// Changes when everybody is signed out, which also ends the sign-in codes.
  virtual std::uint64_t credential_epoch() const { return 0; }

  /// With their secrets. One that this node cannot unseal has an empty secret.
  virtual std::vector<core::AppPassword> app_passwords(std::string_view user) const = 0;
  virtual std::optional<std::string> app_password_owner(std::string_view id) const = 0;
  /// kNotFound for an unknown user, kNoSpace.
  virtual core::Result<void> add_app_password(std::string_view user, core::AppPassword password) = 0;
  virtual core::Result<void> remove_app_password(std::string_view user, std::string_view id) = 0;

  /// A credential for an outside service, stored sealed and erased with its account. `user` is a key, or
  /// empty if it belongs to all. `name` has no slash. kUnavailable if this node cannot unseal it.
  virtual core::Result<std::optional<std::string>> secret(std::string_view user,
                                                          std::string_view name) const = 0;
  /// None removes it. kNotFound for an unknown user, kNoSpace.
  virtual core::Result<void> put_secret(std::string_view user, std::string_view name,
                                        std::optional<std::string> text) = 0;

  /// Waits until whoever else can be reached knows what was written here; not for long.
  virtual core::Task<void> spread() = 0;
  /// The same, and tells whether a write quorum has it. Otherwise it is delivered when the nodes return.
  virtual core::Task<bool> replicate() = 0;
};

}  // namespace kadenza::services::accounts
