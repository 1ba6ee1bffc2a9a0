// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/client_connection.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "distributed/peers/method_traits.hpp"
#include "distributed/rpc/tcp_state.hpp"

namespace kadenza::distributed::rpc {

using core::Errc;
using core::fail;

namespace {

/// On a congested link a PING or its answer may need retransmissions, each after twice the time.
constexpr int kPingRoundTrips = 7;
constexpr std::chrono::microseconds kPingTimeoutMax = std::chrono::seconds(30);

http2::Session::Limits client_limits() {
  return {.message_bytes = peers::kMessageBytesMax,
          .call_window = peers::kMessageBytesMax + (64 << 10),
          .connection_window = 32 << 20};
}

}  // namespace

ClientConnection::ClientConnection(OpenLink link, tls::PeerCheck check, PeerTimes times, Closed closed)
    : Channel(std::move(link.socket)),
      link_(link.link),
      check_(std::move(check)),
      times_(times),
      when_closed_(std::move(closed)) {}

core::Task<core::Result<void>> ClientConnection::open(TimePoint deadline) {
  auto engine = std::make_unique<tls::TlsEngine>(check_.contexts->client, tls::TlsEngine::Role::kClient);
  tls::attach(check_, *engine);
  auto shaking = handshake(std::move(engine), check_, deadline);
  const auto agreed = co_await std::move(shaking);
  if (!agreed) {
    refusal_ = agreed.error();
    const auto where =
        link_.kind == Link::Kind::kDialled ? "at " + link_.endpoint.text() : "through the relay";
    co_return fail(Errc::kUnavailable, fmt::format("the TLS handshake with the peer {} failed: {}", where,
                                                   tls::describe(*refusal_)));
  }
  http2::ClientSession::Listener& listener = *this;
  session_ = std::make_unique<http2::ClientSession>(client_limits(), check_.id.text(), listener);
  last_call_ = std::chrono::steady_clock::now();
  Channel::start(*session_, times_.tick);
  if (closed()) co_return fail(Errc::kUnavailable, "the connection was closed immediately");
  open_ = true;
  co_return core::Result<void>();
}

ClientConnection::Stream ClientConnection::start(std::string_view path, std::string request,
                                                 std::optional<core::Duration> timeout, Answered answered) {
  last_call_ = std::chrono::steady_clock::now();
  const auto keepalive = peers::long_poll_keepalive(path);
  const auto quiet = keepalive ? *keepalive : times_.quiet;
  if (quiet < quiet_allowed()) waiting_since_ = last_call_;
  const auto stream = session_->start(path, std::move(request), timeout);
  calls_.emplace(stream, Call{std::move(answered), quiet});
  update_ticks();
  flush();
  return stream;
}

void ClientConnection::cancel(Stream stream) {
  if (calls_.erase(stream) == 0) return;
  session_->cancel(stream);
  flush();
}

void ClientConnection::on_reply(Stream stream, peers::Answer reply) {
  proven_ = true;
  const auto found = calls_.find(stream);
  if (found == calls_.end()) return;
  const auto answered = std::move(found->second.answered);
  calls_.erase(found);
  last_call_ = std::chrono::steady_clock::now();
  answered(std::move(reply));
}

void ClientConnection::on_closed(const core::Error& why) {
  auto calls = std::move(calls_);
  calls_.clear();
  for (const auto& [stream, call] : calls) call.answered(std::unexpected(why));
  if (open_) when_closed_(this, why);
}

void ClientConnection::on_revoked() {
  const auto* own = check_.identity;
  if (own != nullptr && own->listing(check_.id) == tls::TlsIdentity::Listing::kListed) own->note_revoked();
}

void ClientConnection::on_tick(TimePoint now) {
  idled_ = calls_.empty() && now - last_call_ > times_.idle;
  if (idled_) return close({Errc::kUnavailable, "the connection was idle"});
  ask_whether_alive(now);
}

std::chrono::milliseconds ClientConnection::quiet_allowed() const {
  auto shortest = std::chrono::milliseconds::max();
  for (const auto& [stream, call] : calls_) shortest = std::min(shortest, call.quiet);
  return shortest;
}

bool ClientConnection::needs_quick_ticks() const {
  return quiet_allowed() <= times_.quiet;
}

/// A stopped process keeps its connections, and the network may lose one without a word.
void ClientConnection::ask_whether_alive(TimePoint now) {
  if (calls_.empty() || (asked_ && last_received() >= *asked_)) asked_.reset();
  if (calls_.empty()) return;
  if (!asked_ && now - std::max(last_received(), waiting_since_) > quiet_allowed()) {
    asked_ = now;
    const auto state = tcp_state(socket().native_handle());
    acknowledged_ = state.acknowledged;
    ping_offset_ = state.acknowledged + state.queued + unsent();
    session_->ping();
    return flush();
  }
  if (!asked_) return;
  const auto state = tcp_state(socket().native_handle());
  // The PING is still queued behind data that is moving.
  if (acknowledged_ < std::min(state.acknowledged, ping_offset_)) asked_ = now;
  acknowledged_ = state.acknowledged;
  const auto timeout = std::min(kPingRoundTrips * state.round_trip, kPingTimeoutMax);
  // TCP measures only the first hop of a relayed link.
  const int hops = link_.kind == Link::Kind::kRelayed ? 2 : 1;
  if (now - *asked_ > hops * times_.answer + timeout)
    close({Errc::kUnavailable, "the other node is not responding"});
}

}  // namespace kadenza::distributed::rpc
