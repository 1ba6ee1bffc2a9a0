// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/account_book.hpp"

#include <fmt/format.h>

#include "services/accounts/names.hpp"

namespace kadenza::services::accounts {

core::Error unknown_user(std::string_view name) {
  return {core::Errc::kNotFound, core::message("user_not_found", "There is no user called {}.", name)};
}

core::Result<void> check_name_free(std::string_view name, const std::vector<StoredUser>& users) {
  const std::string wanted = comparable_name(name);
  for (const StoredUser& user : users) {
    if (comparable_name(user.login()) != wanted) continue;
    return core::fail(
        core::Errc::kConflict,
        core::message("user_already_exists", "There is already a user called {}.", user.login()));
  }
  return {};
}

core::Error secret_locked() {
  return {
      core::Errc::kUnavailable,
      core::message("secret_locked",
                    "This node lacks the key for the stored credentials. If this lasts, enter them again.")};
}

core::Error user_changed() {
  return {core::Errc::kUnauthenticated,
          core::message("account_changed", "This account was changed a moment ago. Log in again.")};
}

}  // namespace kadenza::services::accounts
