// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <expected>

#include "core/error.hpp"
#include "core/users.hpp"
#include "views/subsonic/parameters.hpp"

/// Extracts the credentials from a Subsonic request, and defines the protocol's error codes. authenticate()
/// verifies the credentials.
namespace kadenza::views::subsonic {

/// The values are those of the protocol.
enum class ErrorCode : std::uint8_t {
  kGeneric = 0,
  kBadParameter = 10,
  kClientTooOld = 20,
  kServerTooOld = 30,
  kWrongPassword = 40,
  kConflictingCredentials = 43,
  kInvalidApiKey = 44,
  kNotAuthorized = 50,
  kNotFound = 70
};

struct Failure {
  ErrorCode code;
  core::Error error;
};

/// The credentials of a request, not yet verified, if its protocol version is supported. Pure.
std::expected<core::AppCredentials, Failure> presented_credentials(const Parameters& call);

}  // namespace kadenza::views::subsonic
