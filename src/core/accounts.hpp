// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/receipt.hpp"
#include "core/task.hpp"

namespace kadenza::core {

/// Values are stored; never renumber. Each role may do what the ones before it may.
enum class Role : std::uint8_t { kListener = 1, kUploader = 2, kAdmin = 3 };

/// Its name in answers and on the command line.
constexpr std::string_view to_string(Role role) noexcept {
  return role == Role::kAdmin ? "admin" : role == Role::kUploader ? "uploader" : "listener";
}
constexpr std::optional<Role> parse_role(std::string_view name) noexcept {
  for (const Role role : {Role::kListener, Role::kUploader, Role::kAdmin}) {
    if (to_string(role) == name) return role;
  }
  return std::nullopt;
}

/// An account's permanent identity: the name it was created with and its id. Names have no spaces.
inline std::string account_key(std::string_view name, std::string_view id) {
  return id.empty() ? std::string(name) : std::string(name).append(1, ' ').append(id);
}
constexpr std::string_view account_name_of(std::string_view key) noexcept {
  return key.substr(0, key.find(' '));
}
constexpr std::string_view account_id_of(std::string_view key) noexcept {
  const auto space = key.find(' ');
  return space == std::string_view::npos ? std::string_view() : key.substr(space + 1);
}

/// Who is asking.
struct Principal {
  std::string user;  ///< the name at creation, which another account may share; people see login()
  Role role = Role::kListener;
  std::string account_id = {};  ///< tells apart accounts that were created with the same name; may be empty
  std::string renamed_to = {};  ///< set if another account keeps the name `user`
  Receipt receipt = {};         ///< of the request that is being served

  std::string key() const { return account_key(user, account_id); }
  const std::string& login() const noexcept { return renamed_to.empty() ? user : renamed_to; }
};

/// A log-in: a random bearer token, shown once.
struct Session {
  std::string token;
  Principal principal;
  WallTime expires{};
};

/// How long a one-time sign-in code is valid.
inline constexpr std::chrono::minutes kOneTimeCodeLifetime{5};

/// Who may use the node, as the Views see it. Thread-safe.
class Accounts {
 public:
  virtual ~Accounts() = default;

  /// kUnauthenticated for a wrong name or password, in the same time for both; kTooManyRequests after
  /// repeated failures from the same `source`: where the attempt comes from (source_of()), as text.
  /// kForbidden for a disabled user. `client` labels the session.
  virtual Task<Result<Session>> log_in(std::string user, std::string password, std::string source,
                                       Deadline deadline, std::string client = {}) = 0;
  /// Exchanges a one-time sign-in code (from a link) for a session; works once.
  virtual Task<Result<Session>> redeem(std::string code, Deadline deadline, std::string client = {}) = 0;
  /// A new one-time sign-in code for the principal, valid for kOneTimeCodeLifetime.
  virtual Task<Result<std::string>> one_time_code(Principal principal, Deadline deadline) = 0;
  virtual Task<Result<void>> log_out(std::string token, Deadline deadline, Receipt receipt = {}) = 0;

  /// Answers at once, from memory (the log-in check of every request).
  virtual Result<Principal> authenticate(std::string_view token) const = 0;
  /// From memory, by login name or key. kNotFound for an unknown or disabled user.
  virtual Result<Principal> principal_of(std::string_view user) const = 0;
};

}  // namespace kadenza::core
