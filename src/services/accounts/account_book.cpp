// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/account_book.hpp"

#include <fmt/format.h>

namespace kadenza::services::accounts {

core::Error unknown_user(std::string_view name) {
  return {core::Errc::kNotFound, core::message("user_not_found", "There is no user called {}.", name)};
}

core::Error user_changed() {
  return {core::Errc::kUnauthenticated,
          core::message("account_changed", "This account was changed a moment ago. Log in again.")};
}

}  // namespace kadenza::services::accounts
