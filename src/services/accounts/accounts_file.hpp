// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/error.hpp"
#include "services/accounts/account_book.hpp"
#include "services/accounts/account_keys.hpp"
#include "services/accounts/sessions.hpp"

namespace kadenza::services::accounts {

/// What the accounts file holds.
struct AccountsData {
  std::vector<StoredUser> users;
  std::vector<StoredSession> sessions;
  std::map<std::string, std::vector<core::AppPassword>, std::less<>> app_passwords = {};  ///< by user
  std::set<std::string, std::less<>> removed = {};       ///< names that a removed user had
  std::set<std::string, std::less<>> removed_keys = {};  ///< of the removed accounts that had an id
  /// Sealed, by user name (empty: of the node) and the secret's name.
  std::map<std::pair<std::string, std::string>, std::string> secrets = {};
};

/// The file's JSON, version 1. kCorrupted says what is wrong with it.
core::Result<AccountsData> parse_accounts(std::string_view json);
std::string serialise_accounts(const AccountsData& data);

/// Blocking. None when there is no such file.
core::Result<std::optional<AccountsData>> load_accounts(const std::filesystem::path& file);

/// Blocking. Replaces the file as a whole, durably and readable by its owner only: a crash leaves the old one
/// or the new one. One caller at a time.
core::Result<void> save_accounts(const std::filesystem::path& file, const AccountsData& data);

/// What a secret in the file is bound to when it is sealed.
std::string secret_context(std::string_view user, std::string_view name);
/// Blocking. Gives `keys` the key that seals the secrets of the accounts file `file`, which is stored beside
/// it. False if there is none; kCorrupted if it has the wrong size.
core::Result<bool> load_secrets_key(const std::filesystem::path& file, AccountKeys& keys);
/// Likewise, with a new key.
core::Result<void> create_secrets_key(const std::filesystem::path& file, AccountKeys& keys);

}  // namespace kadenza::services::accounts
