// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/scrobbling.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/asio/strand.hpp>

#include "core/await_on.hpp"
#include "net/fetch.hpp"

namespace kadenza::operations {
namespace {

/// HTTP to the scrobbling services. The client lives on `strand`.
class ScrobbleWeb final : public services::scrobbling::Web {
 public:
  using Call = services::scrobbling::HttpCall;
  using Reply = services::scrobbling::HttpReply;

  explicit ScrobbleWeb(boost::asio::any_io_executor strand) : strand_(std::move(strand)) {}

  core::Task<core::Result<Reply>> send(Call call) override {
    co_return co_await core::await_on(strand_, [this, &call] { return exchange(call); });
  }

  core::Result<void> check_url(std::string_view url) const override {
    KADENZA_TRY_VOID(net::parse_endpoint(url));
    return {};
  }

 private:
  static constexpr std::chrono::seconds kConnectTimeout{8};
  static constexpr std::chrono::seconds kReplyTimeout{20};

  core::Task<core::Result<Reply>> exchange(Call call) {
    using boost::beast::http::verb;
    KADENZA_CO_TRY(const auto endpoint, net::parse_endpoint(call.base_url, net::kHttpPort));
    const std::string contact = call.contact.empty() ? "" : " ( " + call.contact + " )";
    const net::Call request{.method = call.body.empty() ? verb::get : verb::post,
                            .target = call.path,
                            .user_agent = "Kadenza/" KADENZA_VERSION + contact,
                            .authorization = call.authorization,
                            .content_type = call.content_type,
                            .body = call.body,
                            .keep_alive = false};
    KADENZA_CO_TRY(auto response, co_await net::fetch(client_, endpoint, request));
    Reply reply{.status = response.status,
                .retry_after = response.header("Retry-After"),
                .rate_remaining = response.header("X-RateLimit-Remaining"),
                .rate_reset_in = response.header("X-RateLimit-Reset-In")};
    KADENZA_CO_TRY(reply.body, std::move(response.body));
    co_return reply;
  }

  const boost::asio::any_io_executor strand_;
  net::HttpClient client_{{std::nullopt, {.connect = kConnectTimeout, .idle = kReplyTimeout}}};
};

}  // namespace

Scrobbling::Scrobbling(const Parts& parts)
    : sending_(boost::asio::make_strand(parts.io)),
      web_(std::make_unique<ScrobbleWeb>(sending_.strand())),
      scrobbler_({parts.listeners,
                  parts.library,
                  parts.book,
                  *web_,
                  parts.clock,
                  parts.blocking,
                  parts.data / "scrobbles.db",
                  {},
                  parts.public_url}) {
  for (const auto one : core::kScrobbleServices)
    sending_.spawn_restarting([this, one] { return keep_sending(one); }, parts.clock, timers_);
}

core::Task<void> Scrobbling::keep_sending(core::ScrobbleService service) {
  while (true) {
    const core::Instant next = co_await scrobbler_.sender(service).step();
    co_await timers_.sleep_until(next);
  }
}

}  // namespace kadenza::operations
