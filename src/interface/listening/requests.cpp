// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/listening/requests.hpp"

#include <chrono>
#include <utility>

#include <boost/json/parse.hpp>

#include "interface/i18n.hpp"

namespace kadenza::interface {
namespace {

constexpr std::size_t kPersonalDataBytesMax = 256U << 20U;
/// The node reads every playlist before it answers an export.
constexpr auto kExportTimeout = std::chrono::minutes(2);

core::Task<core::Result<std::string>> body_of(middleware::Client& client, middleware::Request& request) {
  KADENZA_CO_TRY(auto response, co_await client.send(request));
  if (response.status() >= 400) {
    KADENZA_CO_TRY(auto problem, co_await middleware::read_problem(response));
    co_return std::unexpected(std::move(problem));
  }
  co_return co_await response.read_all(kPersonalDataBytesMax);
}

}  // namespace

core::Task<core::Result<std::string>> fetch_text(middleware::Client& client, std::string target) {
  middleware::Request request(boost::beast::http::verb::get, target);
  auto timeouts = client.nodes().http()->timeouts();
  timeouts.answer = kExportTimeout;
  request.timeouts = timeouts;
  co_return co_await body_of(client, request);
}

core::Task<core::Result<boost::json::value>> post_body(middleware::Client& client, std::string target,
                                                       middleware::RequestBody& body,
                                                       std::chrono::milliseconds timeout) {
  middleware::Request request(boost::beast::http::verb::post, target);
  if (timeout.count() > 0) {
    request.timeouts = client.nodes().http()->timeouts();
    request.timeouts->answer = timeout;
  }
  request.body = &body;
  KADENZA_CO_TRY(const auto text, co_await body_of(client, request));
  co_return parse_response_json(text);
}

core::Result<boost::json::value> parse_response_json(std::string_view text) {
  boost::system::error_code malformed;
  auto value = boost::json::parse(text, malformed);
  if (malformed || !value.is_object())
    return core::fail(core::Errc::kUnavailable,
                      tr("The server's response is not valid JSON. Check --server."));
  return value;
}

}  // namespace kadenza::interface
