// SPDX-License-Identifier: AGPL-3.0-or-later
#include "app/scrobbling.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/asio/strand.hpp>

#include "core/await_on.hpp"
#include "middleware/client.hpp"
#include "middleware/http_client.hpp"

namespace kadenza::app {
namespace {

/// HTTP to the scrobbling services. The client lives on `strand`.
class ScrobbleWeb final : public services::scrobbling::Web {
 public:
  using Call = services::scrobbling::HttpCall;
  using Reply = services::scrobbling::HttpReply;

  explicit ScrobbleWeb(boost::asio::any_io_executor strand) : strand_(std::move(strand)) {}

  core::Task<core::Result<Reply>> send(Call call) override {
    const auto on_strand = [this, &call] { return exchange(call); };
    co_return co_await core::await_on(strand_, on_strand);
  }

  core::Result<void> check_url(std::string_view url) const override {
    KADENZA_TRY_VOID(endpoint_of(url));
    return {};
  }

 private:
  static constexpr std::size_t kReplyBytesMax = 1 << 20;
  static constexpr std::chrono::seconds kConnectTimeout{8};
  static constexpr std::chrono::seconds kReplyTimeout{20};

  /// For plain HTTP, parse_endpoint() assumes a node's port.
  static core::Result<middleware::Endpoint> endpoint_of(std::string_view url) {
    constexpr std::uint16_t kHttpPort = 80;
    KADENZA_TRY(auto endpoint, middleware::parse_endpoint(url));
    std::string_view authority = url.substr(url.find("//") + 2);
    authority = authority.substr(0, authority.find('/'));
    if (!endpoint.tls && (!authority.contains(':') || authority.ends_with(']'))) endpoint.port = kHttpPort;
    return endpoint;
  }

  core::Task<core::Result<Reply>> exchange(Call call) {
    namespace http = boost::beast::http;
    KADENZA_CO_TRY(const auto endpoint, endpoint_of(call.base_url));
    middleware::Request request(call.body.empty() ? http::verb::get : http::verb::post, call.path);
    request.repeatable = false;
    request.head.keep_alive(false);
    const std::string contact = call.contact.empty() ? "" : " ( " + call.contact + " )";
    request.head.set(http::field::user_agent, "Kadenza/" KADENZA_VERSION + contact);
    if (!call.authorization.empty()) request.head.set(http::field::authorization, call.authorization);
    middleware::TextBody body(call.body);
    if (!call.body.empty()) {
      request.body = &body;
      request.head.set(http::field::content_type, call.content_type);
    }
    KADENZA_CO_TRY(auto response, co_await client_.send(endpoint, request));
    Reply reply{.status = response.status(),
                .retry_after = std::string(response.header(http::field::retry_after)),
                .rate_remaining = std::string(response.headers()["X-RateLimit-Remaining"]),
                .rate_reset_in = std::string(response.headers()["X-RateLimit-Reset-In"])};
    KADENZA_CO_TRY(reply.body, co_await response.read_all(kReplyBytesMax));
    co_return reply;
  }

  const boost::asio::any_io_executor strand_;
  middleware::HttpClient client_{{std::nullopt, {.connect = kConnectTimeout, .idle = kReplyTimeout}}};
};

}  // namespace

Scrobbling::Scrobbling(const Parts& parts)
    : sending_(boost::asio::make_strand(parts.io)),
      web_(std::make_unique<ScrobbleWeb>(sending_.strand())),
      scrobbler_({parts.listeners, parts.library, parts.book, *web_, parts.clock, parts.blocking,
                  parts.data / "scrobbles.db", parts.check_level}) {
  for (const auto one : core::kScrobbleServices)
    sending_.spawn_restarting([this, one] { return keep_sending(one); }, parts.clock, timers_);
}

core::Task<void> Scrobbling::keep_sending(core::ScrobbleService service) {
  while (true) {
    const core::Instant next = co_await scrobbler_.sender(service).step();
    co_await timers_.sleep_until(next);
  }
}

}  // namespace kadenza::app
