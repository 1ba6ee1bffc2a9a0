// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/peer.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/backoff.hpp"
#include "distributed/peers/method_traits.hpp"

namespace kadenza::distributed::rpc {

namespace asio = boost::asio;
using core::Errc;
using core::Error;
using core::fail;

namespace {

/// How long a node behind NAT may need to notice that its router has lost its connections, and to come back.
constexpr std::chrono::seconds kResendTime{20};
constexpr std::chrono::milliseconds kResendInterval{250};

Error request_timeout() {
  return {Errc::kDeadlineExceeded,
          core::message("join_request_timeout", "the request to the other node timed out")};
}

}  // namespace

Peer::Peer(const core::NodeId& id, std::shared_ptr<Shared> shared)
    : id_(id), shared_(std::move(shared)), strand_(asio::make_strand(shared_->executor)), timer_(strand_) {}

void Peer::call(const std::shared_ptr<PeerCall>& call) {
  ++shared_->calls;
  call->place = calls_.emplace(call->deadline, call);
  if (call->deadline <= shared_->clock.now()) return finish(call, fail(Errc::kDeadlineExceeded));
  if (shared_->stopping) return finish(call, fail(Errc::kUnavailable, "this node is shutting down"));
  if (!shared_->identity->is_member(id_))
    return finish(call, fail(Errc::kUnavailable, std::string(tls::describe(Refusal::kRemoved))));
  arm();
  if (!connecting_ && connection_ && connection_->usable()) {
    retry_direct(call->endpoint);
    return start(call);
  }
  if (!connecting_ && backing_off(call->endpoint)) return give_up(call, last_error_);
  waiting_.push_back(call);
  if (!connecting_) connect(call->endpoint);
}

bool Peer::backing_off(const kademlia::Endpoint& endpoint) const {
  return failed_at_ == endpoint && shared_->clock.now() < retry_at_;
}

void Peer::connect(kademlia::Endpoint to) {
  connecting_ = true;
  if (connection_) retiring_.push_back(std::exchange(connection_, nullptr));
  race(to, [self = shared_from_this(), to](const Error& why, std::optional<Refusal> refusal) {
    if (refusal) {
      self->shared_->refusals.add(*refusal);
    } else {
      ++self->shared_->unreachable;
    }
    if (self->connection_) return;  // a late route of an earlier race has connected
    self->connecting_ = false;
    self->failed(to, why);
  });
}

/// A busy connection never closes, so it would stay on its relay after either node has become reachable.
void Peer::retry_direct(kademlia::Endpoint to) {
  if (connection_->link().kind != Link::Kind::kRelayed || !shared_->routes_version) return;
  if (shared_->routes_version(id_) != routes_version_) race(to, [](const Error&, std::optional<Refusal>) {});
}

void Peer::race(kademlia::Endpoint to, decltype(ConnectionRace::Hooks::lost) lost) {
  ++shared_->sockets;
  const auto self = shared_from_this();
  ConnectionRace::Hooks hooks;
  hooks.make = [self, to](OpenLink link) { return self->make_connection(std::move(link), to); };
  hooks.won = [self](const Connection& connection) { self->connected(connection); };
  hooks.lost = std::move(lost);
  hooks.ended = [shared = shared_] { --shared->sockets; };
  if (shared_->routes_version) routes_version_ = shared_->routes_version(id_);
  auto routes = shared_->routes ? shared_->routes({id_, to}) : std::vector{direct_route(to)};
  const auto attempt =
      std::make_shared<ConnectionRace>(strand_, std::move(routes), shared_->times.connect, std::move(hooks));
  std::erase_if(races_, [](const auto& old) { return old.expired(); });
  races_.push_back(attempt);
  attempt->start();
}

Peer::Connection Peer::make_connection(OpenLink link, kademlia::Endpoint to) {
  tls::PeerCheck check;
  check.identity = shared_->identity.get();
  check.contexts = shared_->identity->contexts();
  check.wanted = id_;
  auto closed = [weak = weak_from_this(), shared = shared_, to](const ClientConnection* connection,
                                                                const Error& why) {
    --shared->connections;
    --shared->sockets;
    if (const auto self = weak.lock()) self->lost(connection, to, why);
  };
  return std::make_shared<ClientConnection>(std::move(link), std::move(check), shared_->times,
                                            std::move(closed));
}

void Peer::connected(const Connection& connection) {
  ++shared_->sockets;
  ++shared_->connections;
  const auto relayed = [](const Connection& one) { return one->link().kind == Link::Kind::kRelayed; };
  if (connection_ && (!relayed(connection_) || relayed(connection)))
    return connection->close({Errc::kUnavailable, "another route was faster"});
  ++shared_->connected;
  std::erase_if(retiring_, [](const auto& old) { return old.expired(); });
  if (connection_) retiring_.push_back(connection_);
  connection_ = connection;
  connecting_ = false;
  show({true, connection->link(), {}});
  // A call may find the connection broken; then lost() has seen to those that still wait.
  while (connection_ == connection && !waiting_.empty()) {
    const auto call = waiting_.front();
    waiting_.pop_front();
    start(call);
  }
}

/// A connection that came about has ended. Before it has answered anything: the other side refuses us.
void Peer::lost(const ClientConnection* connection, kademlia::Endpoint endpoint, const Error& why) {
  if (connection_.get() != connection) return;
  if (!connection->proven() && !connection->idled()) return failed(endpoint, why);
  if (!connection->idled()) ++shared_->broken;
  show({false, connection->link(), {}});
  connection_.reset();
  failures_ = 0;
  failed_at_.reset();
}

void Peer::show(PeerStatus status) {
  const std::lock_guard lock(status_mutex_);
  status_ = std::move(status);
}

PeerStatus Peer::status() const {
  const std::lock_guard lock(status_mutex_);
  return status_;
}

void Peer::failed(kademlia::Endpoint endpoint, const Error& why) {
  connection_.reset();
  show({false, std::nullopt, why.detail});
  const auto& times = shared_->times;
  const auto back_off = core::Backoff{times.back_off, times.back_off_max}.doubled(failures_);
  ++failures_;
  failed_at_ = endpoint;
  last_error_ = why;
  retry_at_ = shared_->clock.now() + back_off;
  const auto waiting = waiting_;
  for (const auto& call : waiting)
    if (call->endpoint == endpoint || shared_->stopping) give_up(call, why);
  if (!waiting_.empty()) connect(waiting_.front()->endpoint);
}

void Peer::start(const std::shared_ptr<PeerCall>& call) {
  if (call->path != kDescribePath) {
    const Admission admission = shared_->identity->versions().admission(id_);
    call->needs_version = admission == Admission::kUnknown;
    if (admission != Admission::kAccepted || connection_->level() < shared_->identity->required_level()) {
      if (!call->needs_version) shared_->refusals.add(Refusal::kOldRelease);
      return finish(call, fail(Errc::kUnavailable, std::string(tls::describe(Refusal::kOldRelease))));
    }
  }
  std::optional<core::Duration> timeout;
  if (call->deadline != core::Deadline::max()) timeout = call->deadline - shared_->clock.now();
  call->connection = connection_;
  auto on_answer = [self = shared_from_this(), call](peers::Answer reply) {
    self->answered(call, std::move(reply));
  };
  auto request = peers::is_resent(call->path) ? call->request : std::move(call->request);
  call->stream = connection_->start(call->path, std::move(request), timeout, std::move(on_answer));
}

void Peer::answered(const std::shared_ptr<PeerCall>& call, peers::Answer reply) {
  const bool broke = !reply && !reply.error().answered && call->connection && call->connection->proven() &&
                     !call->connection->usable();
  const auto now = shared_->clock.now();
  // The server cancels its handler at the deadline, and that reply can arrive before our own timer fires.
  if (now >= call->deadline) return finish(call, std::unexpected(request_timeout()));
  if (!broke || !peers::is_resent(call->path) || now > call->resend_until.value_or(now))
    return finish(call, std::move(reply));
  const bool dialled = call->connection->link().kind == Link::Kind::kDialled;
  if (!call->resend_until) call->resend_until = dialled ? now : now + kResendTime;
  call->connection.reset();
  resend(call, {});
}

void Peer::give_up(const std::shared_ptr<PeerCall>& call, const Error& why) {
  if (shared_->stopping || !call->resend_until || shared_->clock.now() > *call->resend_until)
    return finish(call, std::unexpected(why));
  std::erase(waiting_, call);
  resend(call, kResendInterval);
}

void Peer::resend(const std::shared_ptr<PeerCall>& call, core::Duration delay) {
  const auto timer = std::make_shared<asio::steady_timer>(strand_, delay);
  timer->async_wait([self = shared_from_this(), call, timer](boost::system::error_code) {
    if (call->done()) return;
    self->calls_.erase(call->place);
    self->call(call);
  });
}

void Peer::cancel(const std::shared_ptr<PeerCall>& call) {
  withdraw(call, {Errc::kCancelled, "the call was cancelled"});
}

void Peer::withdraw(const std::shared_ptr<PeerCall>& call, Error why) {
  if (call->done()) return;
  if (const auto connection = call->connection) connection->cancel(call->stream);
  finish(call, std::unexpected(std::move(why)));
}

void Peer::finish(const std::shared_ptr<PeerCall>& call, peers::Answer reply) {
  if (call->done()) return;
  calls_.erase(call->place);
  if (!call->connection) std::erase(waiting_, call);
  call->connection.reset();
  const auto completion = std::move(call->completion);
  (*completion)(std::move(reply));
}

void Peer::close(const Error& why) {
  const auto calls = calls_;
  for (const auto& [deadline, call] : calls) withdraw(call, why);
  for (const auto& old : std::exchange(races_, {}))
    if (const auto race = old.lock()) race->cancel();
  const auto retiring = std::exchange(retiring_, {});
  for (const auto& old : retiring)
    if (const auto connection = old.lock()) connection->close(why);
  if (const auto connection = connection_) connection->close(why);
  armed_ = core::Instant::max();
  timer_.cancel();
}

void Peer::arm() {
  if (calls_.empty() || calls_.begin()->first >= armed_) return;
  armed_ = calls_.begin()->first;
  timer_.expires_after(armed_ - shared_->clock.now());
  timer_.async_wait([weak = weak_from_this()](boost::system::error_code error) {
    const auto self = weak.lock();
    if (self && !error) self->expire();
  });
}

void Peer::expire() {
  armed_ = core::Instant::max();
  const auto now = shared_->clock.now();
  while (!calls_.empty() && calls_.begin()->first <= now) {
    const auto call = calls_.begin()->second;
    withdraw(call, request_timeout());
  }
  arm();
}

}  // namespace kadenza::distributed::rpc
