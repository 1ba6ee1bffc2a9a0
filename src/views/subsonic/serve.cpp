// SPDX-License-Identifier: AGPL-3.0-or-later
// From a request under /rest to its endpoint, and from the result to the response envelope.
#include "views/subsonic/serve.hpp"

#include <algorithm>
#include <cctype>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include <boost/beast/core/string.hpp>

#include "core/links.hpp"
#include "views/link_base.hpp"
#include "views/paged_body.hpp"
#include "views/problem.hpp"
#include "views/subsonic/authentication.hpp"
#include "views/subsonic/endpoints.hpp"

namespace kadenza::views::subsonic {
namespace {

constexpr std::string_view kPathPrefix = "/rest/";
constexpr std::size_t kCallbackBytesMax = 128;

const Endpoint* find_endpoint(const Target& target) {
  static const auto by_name = [] {
    std::unordered_map<std::string_view, Endpoint> all;
    for (const auto group :
         {annotation_endpoints, browsing_endpoints, list_endpoints, lyrics_endpoints, media_endpoints,
          playlist_endpoints, queue_endpoints, search_endpoints, sharing_endpoints, system_endpoints,
          transcode_decision_endpoints, unsupported_endpoints}) {
      for (const Endpoint& endpoint : group())
        all.emplace(endpoint.path.substr(kPathPrefix.size()), endpoint);
    }
    return all;
  }();
  if (target.segments.size() != 2) return nullptr;
  std::string_view name = target.segments[1];
  if (constexpr std::string_view kSuffix = ".view"; name.ends_with(kSuffix))
    name.remove_suffix(kSuffix.size());
  const auto found = by_name.find(name);
  return found == by_name.end() ? nullptr : &found->second;
}

/// Adds a POSTed form to the parameters. The permit covers the memory of a large one.
core::Task<core::Result<core::Semaphore::Permit>> read_form(Environment& environment, Request& request) {
  constexpr std::string_view kForm = "application/x-www-form-urlencoded";
  const auto type = request.field(http::field::content_type).value_or(kForm);
  core::Semaphore::Permit permit;
  if (request.method != http::verb::post || !boost::beast::iequals(type.substr(0, kForm.size()), kForm))
    co_return permit;
  KADENZA_CO_TRY_VOID(request.body.limit(kSubsonicRequestBytesMax));
  const auto length = request.body.length().value_or(kSubsonicRequestBytesMax);
  if (length > kUnbudgetedBytes) {
    auto granted =
        co_await environment.budgets.large_json_bodies.acquire(request.deadline - environment.clock.now());
    if (!granted) co_return std::unexpected(overloaded());
    permit = std::move(*granted);
  }
  std::vector<std::uint8_t> form(length + 1);
  KADENZA_CO_TRY(const auto size, co_await request.body.read(form));
  KADENZA_CO_TRY_VOID(parse_form(std::string(form.data(), form.data() + size), request.target));
  co_return permit;
}

/// How the client wants its response.
struct Format {
  Document::Syntax syntax = Document::Syntax::kXml;
  std::string callback;  ///< for JSONP
};

bool is_callback_name(std::string_view name) {
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '_' || c == '$' || c == '.';
  };
  return !name.empty() && name.size() <= kCallbackBytesMax && std::ranges::all_of(name, is_allowed) &&
         !std::string_view("0123456789.").contains(name.front());
}

/// An invalid JSONP callback gives plain JSON.
Format requested_format(const Request& request) {
  const auto name = request.parameter("f").value_or("xml");
  if (name != "json" && name != "jsonp") return {};
  const auto callback = request.parameter("callback").value_or("");
  return {Document::Syntax::kJson,
          std::string(name == "jsonp" && is_callback_name(callback) ? callback : "")};
}

Document envelope(const Environment& environment, const Format& format, std::string_view status) {
  Document document(format.syntax, "subsonic-response", "http://subsonic.org/restapi");
  document.set("status", status).set("version", "1.16.1").set("type", "kadenza");
  document.set("serverVersion", environment.options.version).set("openSubsonic", true);
  return document;
}

Response response_head(const Format& format) {
  std::string_view type =
      format.syntax == Document::Syntax::kXml ? "text/xml; charset=utf-8" : "application/json";
  if (!format.callback.empty()) type = "application/javascript; charset=utf-8";
  auto response = text_response(http::status::ok, type, {});
  response.add("Cache-Control", "no-store");
  return response;
}

Response to_response(Document& document, const Format& format) {
  std::string body = document.finish();
  if (!format.callback.empty()) body = format.callback + "(" + body + ");";
  auto response = response_head(format);
  response.body = std::move(body);
  return response;
}

core::Task<core::Result<Response>> paged_response(const std::shared_ptr<Call>& call, const Format& format) {
  const bool jsonp = !format.callback.empty();
  NextPage next = [call, jsonp, opening = jsonp ? format.callback + "(" : std::string()](
                      std::string& body) mutable -> core::Task<core::Result<bool>> {
    call->request.deadline = call->environment.clock.now() + call->environment.options.timeouts.call;
    KADENZA_CO_TRY(const bool more, co_await call->next_items());
    body += std::exchange(opening, {});
    body += more ? call->out.take_written() : call->out.finish();
    if (!more && jsonp) body += ");";
    co_return more;
  };
  return with_paged_body(call->environment, response_head(format), std::move(next));
}

Failure to_failure(core::Error error) {
  switch (error.code) {
    case core::Errc::kInvalidArgument:
      return {ErrorCode::kBadParameter, std::move(error)};
    case core::Errc::kForbidden:
      return {ErrorCode::kNotAuthorized, std::move(error)};
    case core::Errc::kNotFound:
      return {ErrorCode::kNotFound, std::move(error)};
    default:
      return {ErrorCode::kGeneric, std::move(error)};
  }
}

/// The status is 200, as the protocol asks, unless a retry may succeed: many apps take 200 for success. A
/// write that may have been applied gets 504.
Response failure_response(const Call& call, const Format& format, const Failure& failure) {
  using enum core::Errc;
  const auto& [cause, detail] = failure.error;
  Document document = envelope(call.environment, format, "failed");
  document.object("error").set("code", static_cast<int>(failure.code));
  document.set("message", detail.empty() ? core::to_string(cause) : std::string_view(detail));
  if (failure.code == ErrorCode::kWrongPassword || failure.code == ErrorCode::kInvalidApiKey)
    document.set("helpUrl", core::app_passwords_link(link_base(call.environment, call.request)));
  auto response = to_response(document, format);
  if (cause == kTooManyRequests) {
    response.status = http::status::too_many_requests;
    response.add("Retry-After", "10");
  } else if (cause == kUnavailable || cause == kCancelled || cause == kDeadlineExceeded) {
    const bool in_doubt = call.request.method == http::verb::post && cause != kUnavailable;
    response.status = in_doubt ? http::status::gateway_timeout : http::status::service_unavailable;
    response.add("Retry-After", "2");
  }
  return response;
}

Outcome run_handler(Call& call, const Endpoint& endpoint) {
  if (call.request.method != http::verb::head) {
    call.request.method = endpoint.kind == Endpoint::Kind::kWrite ? http::verb::post : http::verb::get;
  } else if (endpoint.kind == Endpoint::Kind::kWrite) {
    co_return core::fail(core::Errc::kInvalidArgument, "This endpoint changes data. Use GET or POST.");
  }
  if (endpoint.kind == Endpoint::Kind::kWrite) KADENZA_CO_TRY_VOID(call.environment.check_writable());
  if (endpoint.kind != Endpoint::Kind::kList) co_return co_await endpoint.handler(call);
  call.annotations = co_await call.listeners().annotations(call.who(), call.deadline());
  const auto permit =
      co_await call.environment.budgets.queries.acquire(call.deadline() - call.environment.clock.now());
  if (!permit) co_return std::unexpected(overloaded());
  co_return co_await endpoint.handler(call);
}

core::Task<std::optional<Failure>> handle(Call& call, const Endpoint* endpoint) {
  if (endpoint == nullptr || call.environment.users == nullptr || call.environment.listeners == nullptr)
    co_return to_failure({core::Errc::kNotFound, "There is no such Subsonic endpoint."});
  if (call.text("f") == "jsonp" && !is_callback_name(call.text("callback").value_or("")))
    co_return to_failure(
        {core::Errc::kInvalidArgument, "callback must be the name of a JavaScript function."});
  if (endpoint->kind != Endpoint::Kind::kPublic) {
    auto failure = co_await authenticate(call);
    if (failure) co_return failure;
    call.request.principal->receipt = call.request.receipt;
  }
  auto done = co_await run_handler(call, *endpoint);
  if (done) co_return std::nullopt;
  co_return to_failure(std::move(done).error());
}

}  // namespace

core::Task<Dispatched> serve(Environment& environment, Request& request) {
  const Endpoint* endpoint = find_endpoint(request.target);
  // This endpoint's body is JSON, whatever type it is sent with.
  const bool has_json_body = endpoint != nullptr && endpoint->path == "/rest/getTranscodeDecision";
  core::Result<core::Semaphore::Permit> form = core::Semaphore::Permit();
  if (!has_json_body) form = co_await read_form(environment, request);
  const Format format = requested_format(request);
  // DSub cannot parse the OpenSubsonic additions.
  const bool extended = request.parameter("c") != "DSub";
  const auto owned = std::make_shared<Call>(
      Call{environment, request, envelope(environment, format, "ok"), std::nullopt, extended, nullptr});
  Call& call = *owned;
  std::optional<Failure> failure;
  if (form) {
    failure = co_await handle(call, endpoint);
  } else {
    failure = to_failure(form.error());
  }
  if (!failure && call.next_items) {
    auto paged = co_await paged_response(owned, format);
    if (paged) {
      call.binary = std::move(*paged);
    } else {
      failure = to_failure(std::move(paged).error());
    }
  }
  Dispatched done{{}, endpoint != nullptr ? endpoint->path : "none"};
  if (failure && failure->error.code == core::Errc::kNotFound && endpoint != nullptr &&
      endpoint->kind == Endpoint::Kind::kWrite && environment.is_cut_off()) {
    failure = to_failure(unproven_absence());
  }
  if (failure) {
    done.response = failure_response(call, format, *failure);
  } else {
    done.response = call.binary ? std::move(*call.binary) : to_response(call.out, format);
  }
  co_return done;
}

}  // namespace kadenza::views::subsonic
