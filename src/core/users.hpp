// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/profile.hpp"
#include "core/receipt.hpp"
#include "core/task.hpp"

namespace kadenza::core {

struct UserInfo {
  std::string name;
  Role role = Role::kListener;
  bool disabled = false;
  std::string renamed_from = {};  ///< the name at creation, if another account keeps it
  Profile profile = {};
};

/// Absent members stay as they are. A new password, or disabling, ends the user's sessions.
struct UserUpdate {
  std::optional<std::string> password = {};
  std::optional<Role> role = {};
  std::optional<bool> disabled = {};
  Profile profile = {};
};

struct SessionInfo {
  std::string id;
  std::string client;    ///< the User-Agent of the login; may be empty
  WallTime created{};    ///< the epoch when unknown
  WallTime last_used{};  ///< accurate to a day
  WallTime expires{};
  bool current = false;
};

struct AppPassword {
  std::string id;
  std::string label;
  WallTime created{};
  std::string password = {};  ///< set only when it is created
};

/// What a Subsonic app sends: `api_key`, or `user` with `password` or with `token` and `salt`.
struct AppCredentials {
  std::string user = {};
  std::string password = {};  ///< with any "enc:" form already decoded
  std::string token = {};     ///< MD5 of the password and the salt, in hex
  std::string salt = {};
  std::string api_key = {};
};

inline constexpr std::chrono::days kInvitationLifetime{7};
inline constexpr std::chrono::days kInvitationLifetimeMax{30};

/// Lets one person create an account. Only the node that issued it knows it.
struct Invitation {
  std::string id = {};
  Role role = Role::kListener;
  std::string label = {};
  std::string created_by = {};  ///< empty: the node's operator
  WallTime expires{};
  std::string code = {};  ///< set only when it is created, like `url`
  std::string url = {};
};

/// User management, as the Views see it. Callers decide who may do what. Thread-safe. Reads come from memory.
/// A write is durable on this node when it returns, and has been sent to the other nodes. A user is named by
/// login name or by Principal::key(); pass the key for the caller's own account, since a name can change.
/// A write that no write quorum has confirmed succeeds, and notes that in its `receipt`.
///
/// Errors: kNotFound (no such user, session, app password or invitation), kInvalidArgument, kConflict (a name
/// or label is taken, or no enabled administrator would be left), kNoSpace (a limit), kInternal (disk).
class Users {
 public:
  virtual ~Users() = default;

  /// Sorted by name.
  virtual std::vector<UserInfo> list() const = 0;
  virtual Result<UserInfo> find(std::string_view name) const = 0;
  virtual Task<Result<UserInfo>> add(std::string name, std::string password, Role role,
                                     Receipt receipt = {}) = 0;
  virtual Task<Result<UserInfo>> update(std::string name, UserUpdate update, Receipt receipt = {}) = 0;
  virtual Task<Result<void>> remove(std::string name, Receipt receipt = {}) = 0;
  /// Ends all the user's sessions and opens a new one. kForbidden when `current` is wrong, which is rate
  /// limited like a login (kTooManyRequests).
  virtual Task<Result<Session>> change_password(std::string name, std::string current, std::string next,
                                                std::string source, std::string client,
                                                Receipt receipt = {}) = 0;

  /// Most recently used first. `token` marks the current one.
  virtual Result<std::vector<SessionInfo>> sessions(std::string_view user, std::string_view token) const = 0;
  virtual Task<Result<void>> end_sessions(std::string user, std::vector<std::string> ids,
                                          Receipt receipt = {}) = 0;
  /// Ends every session except the one with `token`, including sessions unknown to this node.
  virtual Task<Result<void>> end_other_sessions(std::string user, std::string token,
                                                Receipt receipt = {}) = 0;

  /// Oldest first.
  virtual Result<std::vector<AppPassword>> app_passwords(std::string_view user) const = 0;
  virtual Task<Result<AppPassword>> add_app_password(std::string user, std::string label,
                                                     Receipt receipt = {}) = 0;
  virtual Task<Result<void>> remove_app_password(std::string user, std::string id_or_label,
                                                 Receipt receipt = {}) = 0;
  /// A valid app password is checked in memory and never rate limited. The role is at most kUploader.
  /// kUnauthenticated: wrong, or the user is disabled; kForbidden: it is the account password;
  /// kTooManyRequests: repeated failures from `source`. The first two say where to create an app password.
  virtual Task<Result<Principal>> authenticate_app(AppCredentials credentials, std::string source) = 0;

  /// Lists the invitations that can still be used.
  virtual std::vector<Invitation> invitations() const = 0;
  virtual Task<Result<Invitation>> invite(Role role, std::string label, std::string created_by,
                                          std::chrono::seconds lifetime) = 0;
  virtual Task<Result<void>> revoke_invitation(std::string id) = 0;
  virtual Result<Invitation> find_invitation(std::string_view code) const = 0;
  /// Creates the account and logs it in. A refused name or password leaves the invitation valid.
  virtual Task<Result<Session>> accept_invitation(std::string code, std::string name, std::string password,
                                                  std::string client, Receipt receipt = {}) = 0;
};

}  // namespace kadenza::core
