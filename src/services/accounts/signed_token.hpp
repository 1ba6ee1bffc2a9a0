// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/clock.hpp"
#include "services/accounts/account_keys.hpp"

/// Session tokens signed with the account key of the cluster. The signature lets any node accept a token
/// right after login, before the session has replicated. Thread-safe.
namespace kadenza::services::accounts {

/// How long a token is accepted on its signature alone, by nodes that its session has not reached yet.
inline constexpr std::chrono::minutes kSignatureLifetime{10};

/// Identifies a user and the password that was in force at the login.
using TokenSubject = std::array<std::uint8_t, 16>;

/// Base32 of 16 random bytes, the subject, the time in seconds (6 bytes, big-endian) and their signature.
std::string signed_token(const AccountKeys& keys, const TokenSubject& subject, core::WallTime now);
/// None unless the signature is right and was made within kSignatureLifetime of `now`.
std::optional<TokenSubject> subject_of(const AccountKeys& keys, std::string_view token, core::WallTime now);

}  // namespace kadenza::services::accounts
