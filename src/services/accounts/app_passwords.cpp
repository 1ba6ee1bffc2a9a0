// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/app_passwords.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <openssl/evp.h>
#include <sodium.h>

#include "core/sha256.hpp"
#include "services/accounts/names.hpp"
#include "services/accounts/password.hpp"

namespace kadenza::services::accounts {
namespace {

constexpr std::size_t kAppPasswordBytes = 16;

bool same_secret(std::string_view a, std::string_view b) {
  return a.size() == b.size() && sodium_memcmp(a.data(), b.data(), a.size()) == 0;
}

/// Subsonic's token scheme. Apps send the hex digits in either case.
bool token_matches(const std::string& password, const core::AppCredentials& credentials) {
  std::array<unsigned char, 16> expected{}, given{};
  std::size_t length = 0;
  const std::string salted = password + credentials.salt;
  return sodium_hex2bin(given.data(), given.size(), credentials.token.data(), credentials.token.size(),
                        nullptr, &length, nullptr) == 0 &&
         length == given.size() &&
         EVP_Digest(salted.data(), salted.size(), expected.data(), nullptr, EVP_md5(), nullptr) == 1 &&
         crypto_verify_16(expected.data(), given.data()) == 0;
}

}  // namespace

core::Result<core::AppPassword> create_app_password(AccountBook& book, std::string_view user,
                                                    std::string label, core::WallTime now) {
  if (label.empty())
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("app_password_label_missing",
                                    "An app password needs a label, such as the app's name."));
  KADENZA_TRY_VOID(check_label(label));
  const auto existing = book.app_passwords(user);
  if (std::ranges::count(existing, label, &core::AppPassword::label) > 0) {
    return core::fail(
        core::Errc::kConflict,
        core::message("app_password_label_taken",
                      "There is already an app password labelled {}. Remove it or choose another label.",
                      label));
  }
  if (existing.size() >= kAppPasswordsPerUserMax) {
    return core::fail(
        core::Errc::kNoSpace,
        core::message("app_password_limit_reached",
                      "A user can have at most {} app passwords. Remove one that is not in use.",
                      kAppPasswordsPerUserMax));
  }
  core::AppPassword created{{}, std::move(label), now, random_secret(kAppPasswordBytes)};
  created.id = short_id(core::sha256(created.password));
  KADENZA_TRY_VOID(book.add_app_password(user, created));
  return created;
}

std::optional<StoredUser> match_app_password(const AccountBook& book,
                                             const core::AppCredentials& credentials) {
  const bool by_key = !credentials.api_key.empty();
  std::vector<StoredUser> candidates;
  if (!by_key) {
    candidates = book.users_called(credentials.user);
  } else if (const auto owner = book.app_password_owner(short_id(core::sha256(credentials.api_key)))) {
    if (auto user = book.user(*owner)) candidates.push_back(std::move(*user));
  }
  const auto matches = [&](const core::AppPassword& stored) {
    if (stored.password.empty()) return false;
    if (by_key) return same_secret(stored.password, credentials.api_key);
    if (!credentials.token.empty()) return token_matches(stored.password, credentials);
    return same_secret(stored.password, credentials.password);
  };
  for (StoredUser& user : candidates) {
    if (std::ranges::any_of(book.app_passwords(user.key()), matches)) return std::move(user);
  }
  return std::nullopt;
}

}  // namespace kadenza::services::accounts
