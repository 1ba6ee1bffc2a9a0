// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/subsonic/authentication.hpp"

#include <utility>

#include "core/users.hpp"

namespace kadenza::views::subsonic {

core::Task<std::optional<Failure>> authenticate(Call& call) {
  auto credentials = presented_credentials(call);
  if (!credentials) co_return std::move(credentials).error();
  auto source = call.request.source();
  auto principal =
      co_await call.environment.users->authenticate_app(std::move(*credentials), std::move(source));
  if (principal) {
    call.request.principal = std::move(*principal);
    co_return std::nullopt;
  }
  Failure failure{ErrorCode::kGeneric, std::move(principal).error()};
  if (failure.error.code == core::Errc::kUnauthenticated || failure.error.code == core::Errc::kForbidden) {
    call.environment.metrics.log_in_failed();
    failure.code = call.text("apiKey") ? ErrorCode::kInvalidApiKey : ErrorCode::kWrongPassword;
  }
  co_return failure;
}

}  // namespace kadenza::views::subsonic
