// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/connection_race.hpp"

#include <exception>
#include <utility>

#include <boost/asio/post.hpp>

#include "core/spawn.hpp"

namespace kadenza::distributed::rpc {

ConnectionRace::ConnectionRace(const boost::asio::any_io_executor& strand, std::vector<Route> routes,
                               std::chrono::milliseconds timeout, Hooks hooks)
    : timeout_(timeout), hooks_(std::move(hooks)), stagger_(strand) {
  for (Route& route : routes) attempts_.emplace_back().route = std::move(route);
}

void ConnectionRace::start() {
  ++running_;
  boost::asio::post(stagger_.get_executor(), [self = shared_from_this()] { self->attempt_ended(0); });
}

void ConnectionRace::begin_next() {
  Attempt& attempt = attempts_[begun_++];
  ++running_;
  stagger_.cancel();
  if (begun_ < attempts_.size()) {
    stagger_.expires_after(attempts_[begun_].route.delay);
    stagger_.async_wait([self = shared_from_this(), next = begun_](boost::system::error_code error) {
      if (!error && next == self->begun_ && !self->won_ && !self->cancelled_) self->begin_next();
    });
  }
  auto ended = [self = shared_from_this(), number = begun_](const std::exception_ptr&) {
    self->attempt_ended(number);
  };
  core::spawn(stagger_.get_executor(), run(attempt), std::move(ended), attempt.signal.slot());
}

core::Task<void> ConnectionRace::run(Attempt& attempt) {
  if (cancelled_) co_return;
  const auto deadline = std::chrono::steady_clock::now() + timeout_;
  auto opened = co_await attempt.route.open(deadline);
  if (!opened) attempt.error = opened.error().detail;
  if (!opened || cancelled_) co_return;
  const bool relayed = opened->link.kind == Link::Kind::kRelayed;
  if (won_ && relayed) co_return;
  const Connection connection = hooks_.make(std::move(*opened));
  attempt.handshaking = connection;
  const auto ready = co_await connection->open(deadline);
  attempt.handshaking.reset();
  if (!ready) {
    attempt.error = ready.error().detail;
    if (!refusal_) refusal_ = connection->refusal();
    co_return;
  }
  won_ = true;
  hooks_.won(connection);
  if (!relayed) cancel();
}

void ConnectionRace::cancel() {
  if (std::exchange(cancelled_, true)) return;
  stagger_.cancel();
  for (Attempt& attempt : attempts_) {
    if (const Connection connection = attempt.handshaking) {
      connection->close({core::Errc::kUnavailable, "the connection attempt was cancelled"});
    } else {
      attempt.signal.emit(boost::asio::cancellation_type::terminal);
    }
  }
}

void ConnectionRace::attempt_ended(std::size_t number) {
  --running_;
  if (!won_ && !cancelled_ && number == begun_ && begun_ < attempts_.size()) return begin_next();
  if (running_ > 0) return;
  stagger_.cancel();
  if (!won_) {
    std::string errors;
    for (const Attempt& attempt : attempts_) {
      if (!errors.contains(attempt.error)) errors += (errors.empty() ? "" : "; ") + attempt.error;
    }
    hooks_.lost({core::Errc::kUnavailable, errors.empty() ? "the node has no known address" : errors},
                refusal_);
  }
  hooks_.ended();
}

}  // namespace kadenza::distributed::rpc
