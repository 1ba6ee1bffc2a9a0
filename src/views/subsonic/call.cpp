// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/subsonic/call.hpp"

#include <utility>

#include <boost/beast/core/string.hpp>

namespace kadenza::views::subsonic {

bool Call::names_another_user() const {
  const auto name = text("username");
  return name && !boost::beast::iequals(*name, who().user) && !boost::beast::iequals(*name, who().login());
}

core::Task<core::Result<core::Semaphore::Permit>> Call::begin_list() {
  annotations = co_await listeners().annotations(who(), deadline());
  auto permit = co_await environment.budgets.queries.acquire(deadline() - environment.clock.now());
  if (!permit) co_return std::unexpected(overloaded());
  co_return std::move(*permit);
}

}  // namespace kadenza::views::subsonic
