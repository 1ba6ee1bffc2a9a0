// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>

#include "core/error.hpp"
#include "core/task.hpp"
#include "views/subsonic/call.hpp"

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

/// Checks the protocol version and the credentials, and sets `call.request.principal` if there is no failure.
core::Task<std::optional<Failure>> authenticate(Call& call);

}  // namespace kadenza::views::subsonic
