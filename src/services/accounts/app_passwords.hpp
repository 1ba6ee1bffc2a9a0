// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/users.hpp"
#include "services/accounts/account_book.hpp"

/// App passwords are generated secrets that apps use instead of the account's password. These functions keep
/// no state: the passwords are stored in the AccountBook.
namespace kadenza::services::accounts {

inline constexpr std::size_t kAppPasswordsPerUserMax = 64;

/// Blocking; one call at a time. Generates and stores 128 random bits. kConflict when the user has one with
/// this label, kNoSpace, kNotFound.
core::Result<core::AppPassword> create_app_password(AccountBook& book, std::string_view user,
                                                    std::string label, core::WallTime now);

/// The user whose app password the credentials prove, disabled or not. Reads memory only.
std::optional<StoredUser> match_app_password(const AccountBook& book,
                                             const core::AppCredentials& credentials);

}  // namespace kadenza::services::accounts
