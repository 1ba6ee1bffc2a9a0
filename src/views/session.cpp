// SPDX-License-Identifier: AGPL-3.0-or-later
// Log-in, log-out, one-time codes.
#include <utility>

#include "core/links.hpp"
#include "views/accounts/common.hpp"
#include "views/answer.hpp"
#include "views/domain_source.hpp"
#include "views/handlers.hpp"
#include "views/link_base.hpp"

namespace kadenza::views {

using core::Errc;
using core::fail;

namespace {

struct Credentials {
  std::optional<std::string> user, password, code;
};

core::Result<Credentials> credentials_of(const boost::json::object& object) {
  Credentials credentials;
  KADENZA_TRY(credentials.user, text_member(object, "user"));
  KADENZA_TRY(credentials.password, text_member(object, "password"));
  KADENZA_TRY(credentials.code, text_member(object, "code"));
  if (!credentials.code && !(credentials.user && credentials.password))
    return fail(Errc::kInvalidArgument, "The log-in needs \"user\" and \"password\", or \"code\".");
  return credentials;
}

core::Task<core::Result<core::Session>> log_in(Environment& environment, Request& request) {
  const auto json_bytes = environment.options.limits.json_bytes;
  KADENZA_CO_TRY_VOID(request.body.limit(json_bytes));
  Visitors::LargeBody slot;
  if (request.body.length().value_or(json_bytes) > kUnbudgetedBytes) {
    auto granted =
        environment.visitors.large_body(request.source(), request.deadline - environment.clock.now());
    KADENZA_CO_TRY(slot, co_await std::move(granted));
  }
  auto object = co_await read_json(request.body, json_bytes);
  if (!object) co_return std::unexpected(std::move(object).error());
  auto credentials = credentials_of(std::exchange(*object, {}));  // not kept while the password is hashed
  if (!credentials) co_return std::unexpected(std::move(credentials).error());
  auto client = accounts::user_agent(request);
  if (credentials->code) {
    if (CodeRelay* relay = relay_for(environment.domain, *credentials->code)) {
      KADENZA_CO_TRY(const auto place, environment.visitors.begin_relay(request.source()));
      co_return co_await relay->redeem(std::move(*credentials->code), std::move(client));
    }
    co_return co_await environment.accounts.redeem(std::move(*credentials->code), request.deadline,
                                                   std::move(client));
  }
  auto source = request.source();
  co_return co_await environment.accounts.log_in(std::move(*credentials->user),
                                                 std::move(*credentials->password), std::move(source),
                                                 request.deadline, std::move(client));
}

}  // namespace

core::Task<Response> post_session(Environment& environment, Request& request) {
  const auto session = co_await log_in(environment, request);
  if (!session) {
    if (session.error().code == Errc::kUnauthenticated) environment.metrics.log_in_failed();
    co_return problem(session.error());
  }
  co_return accounts::session_response(*session, http::status::created);
}

core::Task<Response> get_session(Environment&, Request& request) {
  JsonWriter json;
  accounts::write_principal(json.begin_object(), *request.principal);
  co_return json_response(json.end_object().take());
}

core::Task<Response> delete_session(Environment& environment, Request& request) {
  const auto done =
      co_await environment.accounts.log_out(std::string(request.token), request.deadline, request.receipt);
  co_return done ? empty_response(http::status::no_content) : problem(done.error());
}

core::Task<Response> post_session_code(Environment& environment, Request& request) {
  const auto code = co_await environment.accounts.one_time_code(*request.principal, request.deadline);
  if (!code) co_return problem(code.error());
  JsonWriter json;
  json.begin_object().member("code", *code);
  json.member("url", core::sign_in_link(link_base(environment, request), *code));
  json.member("expires_in_s", std::chrono::seconds(core::kOneTimeCodeLifetime).count()).end_object();
  co_return accounts::secret_response(json.take(), http::status::created);
}

}  // namespace kadenza::views
