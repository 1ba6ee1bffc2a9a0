// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/dispatch.hpp"

#include <algorithm>
#include <array>

#include <boost/beast/core/string.hpp>
#include <boost/system/system_error.hpp>
#include <boost/url/authority_view.hpp>

#include "core/log.hpp"
#include "core/loopback.hpp"
#include "views/absence_proof.hpp"
#include "views/listening/share_page.hpp"
#include "views/problem.hpp"
#include "views/router.hpp"
#include "views/subsonic/serve.hpp"

namespace kadenza::views {

using core::Errc;
using core::fail;

namespace {

constexpr std::string_view kTokenParameter = "access_token";

bool takes(const Route& route, std::string_view parameter) {
  return std::find(route.parameters.begin(), route.parameters.end(), parameter) != route.parameters.end();
}

/// The log-in of the request: from the header field, or from the address where the route takes it there.
core::Result<std::string_view> presented_token(const Route& route, const Request& request) {
  constexpr std::string_view kBearer = "bearer ";
  if (const auto field = request.field(http::field::authorization)) {
    if (!boost::beast::iequals(field->substr(0, kBearer.size()), kBearer))
      return fail(Errc::kUnauthenticated, "Only bearer tokens are accepted: Authorization: Bearer TOKEN.");
    return field->substr(field->find_last_of(' ') + 1);
  }
  if (takes(route, kTokenParameter))
    if (const auto parameter = request.parameter(kTokenParameter)) return *parameter;
  return fail(Errc::kUnauthenticated,
              core::message("bearer_token_required", "Login required: send Authorization: Bearer TOKEN."));
}

/// Whether somebody on this very machine asks. A reverse proxy on it says for whom it does, or passes on the
/// name by which it was reached itself.
bool is_local(const Request& request) {
  constexpr std::array<std::string_view, 4> kForwarding{"Forwarded", "Via", "X-Forwarded-For", "X-Real-IP"};
  const auto has = [&](std::string_view name) { return request.fields.count(name) > 0; };
  if (!request.from_loopback || request.from_trusted_proxy || std::ranges::any_of(kForwarding, has))
    return false;
  const auto host = boost::urls::parse_authority(request.field(http::field::host).value_or("localhost"));
  return host && core::is_loopback(host->host_address());
}

core::Result<void> authorise(Environment& environment, const Route& route, Request& request) {
  if (route.access == Access::kOpen) return {};
  if (route.access == Access::kLogInUnlessLocal && is_local(request)) return {};
  KADENZA_TRY(request.token, presented_token(route, request));
  auto principal = environment.accounts.authenticate(request.token);
  if (!principal) {
    environment.metrics.log_in_failed();
    return std::unexpected(std::move(principal).error());
  }
  if (route.access == Access::kUploader && principal->role < core::Role::kUploader)
    return fail(Errc::kForbidden,
                core::message("upload_not_permitted", "This user does not have permission to upload."));
  if (route.access == Access::kAdmin && principal->role < core::Role::kAdmin)
    return fail(Errc::kForbidden,
                core::message("administrator_required", "Only an administrator can do this."));
  request.principal = std::move(*principal);
  request.principal->receipt = request.receipt;
  return {};
}

bool is_allowed_origin(const HttpOptions& options, std::string_view origin) {
  const auto& allowed = options.allowed_origins;
  return std::any_of(allowed.begin(), allowed.end(),
                     [&](const auto& one) { return one == "*" || boost::beast::iequals(one, origin); });
}

bool is_subsonic(const Request& request) {
  return !request.target.segments.empty() && request.target.segments.front() == "rest";
}

/// Lets pages of the allowed origins read what the API answers (the Fetch standard's CORS protocol).
void add_cors(const Environment& environment, const Request& request, Response& response) {
  const auto& path = request.target.segments;
  const bool is_api = is_subsonic(request) || (!path.empty() && path.front() == "api");
  if (environment.options.allowed_origins.empty() || !is_api) return;
  response.add("Vary", "Origin");
  auto origin = request.field(http::field::origin);
  if (is_subsonic(request) && is_allowed_origin(environment.options, "*")) origin = "*";
  if (!origin || !is_allowed_origin(environment.options, *origin)) return;
  response.add("Access-Control-Allow-Origin", *origin);
  response.add(
      "Access-Control-Expose-Headers",
      "Accept-Ranges, Content-Disposition, Content-Range, ETag, Kadenza-Replicated, Last-Modified, Location, "
      "Retry-After, X-Request-Id");
}

/// Whether a Prefer header (RFC 7240) lists respond-async.
bool prefers_async(const Request& request) {
  for (auto [field, end] = request.fields.equal_range("Prefer"); field != end; ++field) {
    for (std::string_view rest = field->value(); !rest.empty();) {
      auto name = rest.substr(0, rest.find(','));
      rest.remove_prefix(std::min(name.size() + 1, rest.size()));
      name.remove_prefix(std::min(name.find_first_not_of(" \t"), name.size()));
      if (boost::beast::iequals(name.substr(0, name.find_first_of(" \t;=")), "respond-async")) return true;
    }
  }
  return false;
}

void add_replication(const Request& request, Response& response) {
  if (request.receipt.unreplicated() && response.status < http::status::bad_request)
    response.add("Kadenza-Replicated", "false");
}

Response options_response(const Request& request, const std::string& allow) {
  auto response = empty_response(http::status::no_content);
  response.add("Allow", allow);
  if (!request.field(http::field::access_control_request_method)) return response;
  response.add("Access-Control-Allow-Methods", allow);
  response.add("Access-Control-Allow-Headers",
               "Authorization, Content-Type, If-Match, If-Modified-Since, If-None-Match, If-Range, Prefer, "
               "Range, X-Request-Id");
  response.add("Access-Control-Max-Age", "600");
  return response;
}

Response without_route(const Request& request, const std::string& allow) {
  if (allow.empty()) return problem({Errc::kNotFound, "There is nothing at this URL."});
  if (request.method == http::verb::options) return options_response(request, allow);
  auto response = problem(http::status::method_not_allowed, "method_not_allowed",
                          "This URL does not allow the method; it allows " + allow + ".");
  response.add("Allow", allow);
  return response;
}

/// Charges a response to the budget until the client has read it, or replaces it with 503 if there is no
/// room. The result of a write is never withheld.
void reserve_memory(Environment& environment, const Request& request, Response& response) {
  const auto* body = std::get_if<std::string>(&response.body);
  const bool is_read = request.method == http::verb::get || request.method == http::verb::head;
  if (body == nullptr || body->size() <= kUnbudgetedBytes || !is_read) return;
  auto& budget = environment.budgets.for_response(body->size());
  auto permit = budget.try_acquire(std::min(body->size(), budget.capacity()));
  if (permit) {
    response.hold(std::make_shared<core::Semaphore::Permit>(std::move(*permit)));
  } else {
    response = problem({Errc::kUnavailable,
                        core::message("too_many_pending_responses",
                                      "Too many responses are waiting to be read; try again in a moment.")});
  }
}

/// For what a handler threw.
Response failure(const Request& request, std::string_view route, const std::exception& thrown) {
  const auto* system = dynamic_cast<const boost::system::system_error*>(&thrown);
  if (system && system->code() == boost::asio::error::operation_aborted)
    return problem({Errc::kCancelled, "The node is stopping."});
  core::log::error("{} {} failed: {}", std::string_view(http::to_string(request.method)), route,
                   thrown.what());
  return problem({Errc::kInternal, "Internal server error; see the node's log."});
}

core::Task<Dispatched> dispatch_subsonic(Environment& environment, Request& request) {
  using http::verb;
  request.receipt = core::Receipt(true);  // apps cannot send Prefer, and most never retry
  Dispatched done{{}, "none"};
  if (request.method == verb::get || request.method == verb::head || request.method == verb::post) {
    try {
      done = co_await subsonic::serve(environment, request);
    } catch (const std::exception& error) {
      done.response = failure(request, "/rest", error);
    }
    add_replication(request, done.response);
    reserve_memory(environment, request, done.response);
  } else {
    done.response = without_route(request, "GET, HEAD, POST, OPTIONS");
  }
  add_cors(environment, request, done.response);
  co_return done;
}

core::Task<Dispatched> dispatch_route(Environment& environment, Request& request) {
  auto found = find_route(routes(), request.method, request.target.segments);
  Dispatched done{{}, "none"};
  auto page = found.route || !found.allow.empty() ? std::nullopt : site_answer(environment.site, request);
  if (page) {
    done.route = "player";
    done.response = std::move(*page);
  } else if (!found.route) {
    done.response = without_route(request, found.allow);
  } else {
    done.route = found.route->pattern.text();
    request.argument = found.argument;
    request.second_argument = found.second_argument;
    std::erase_if(request.target.query, [&](const auto& pair) { return !takes(*found.route, pair.first); });
    request.receipt = core::Receipt(prefers_async(request));
    const bool writes = request.method != http::verb::get && request.method != http::verb::head;
    auto admitted = authorise(environment, *found.route, request);
    if (admitted && writes && !done.route.starts_with("/api/v1/session"))
      admitted = environment.check_writable();
    if (admitted) {
      const AbsenceProof absence(environment, writes);
      try {
        done.response = co_await found.route->handler(environment, request);
      } catch (const std::exception& error) {
        done.response = failure(request, done.route, error);
      }
      if (done.response.status == http::status::not_found) {
        if (const auto proven = absence.check(); !proven) done.response = problem(proven.error());
      }
      add_replication(request, done.response);
      reserve_memory(environment, request, done.response);
    } else {
      done.response = problem(admitted.error());
    }
  }
  add_cors(environment, request, done.response);
  co_return done;
}

core::Task<Dispatched> dispatch_share_page(Environment& environment, Request& request) {
  Dispatched done{{}, "player"};
  try {
    done.response = co_await listening::share_page(environment, request);
  } catch (const std::exception& error) {
    done.response = failure(request, "/share", error);
  }
  co_return done;
}

}  // namespace

Response refuse_subsonic(const Environment& environment, std::string_view raw_target, core::Error error) {
  auto response = subsonic::refusal(environment, raw_target, std::move(error));
  if (is_allowed_origin(environment.options, "*")) response.add("Access-Control-Allow-Origin", "*");
  return response;
}

core::Task<Dispatched> dispatch(Environment& environment, Request& request) {
  if (!environment.site.empty() && listening::is_share_page(request))
    return dispatch_share_page(environment, request);
  return is_subsonic(request) ? dispatch_subsonic(environment, request)
                              : dispatch_route(environment, request);
}

}  // namespace kadenza::views
