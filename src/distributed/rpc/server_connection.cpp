// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/server_connection.hpp"

#include <algorithm>
#include <string_view>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>
#include <boost/system/system_error.hpp>
#include <fmt/format.h>

#include "core/await_tuple.hpp"
#include "core/log.hpp"

namespace kadenza::distributed::rpc {

namespace asio = boost::asio;
using core::Errc;
using core::fail;
using http2::ServerSession;
using http2::Session;

namespace {

core::Result<std::string> outcome(const std::exception_ptr& failure, core::Result<std::string> reply) {
  if (!failure) return reply;
  try {
    std::rethrow_exception(failure);
  } catch (const boost::system::system_error& error) {
    if (error.code() == asio::error::operation_aborted)
      return fail(Errc::kCancelled, "the call was cancelled");
    return fail(Errc::kInternal, error.what());
  } catch (const std::exception& error) {
    return fail(Errc::kInternal, error.what());
  }
}

/// A node cannot be asked for its version before it has joined and published its addresses and relays.
bool is_needed_for_contact(std::string_view path) {
  return path == kDescribePath || path == "/kadenza.v1.Cluster/Exchange" ||
         path.starts_with("/kadenza.v1.Relay/") || path.starts_with("/kadenza.v1.Enrolment/");
}

std::unexpected<core::Error> caller_too_old() {
  return fail(Errc::kForbidden,
              core::message("own_release_outdated",
                            "The cluster needs Kadenza {} or later. Upgrade Kadenza on this node.",
                            kOldestPeerVersion));
}

}  // namespace

ServerConnection::ServerConnection(Socket socket, const Shared& shared,
                                   std::shared_ptr<ServerConnectionOwner> owner)
    : Channel(std::move(socket)),
      shared_(shared),
      owner_(std::move(owner)),
      ended_(executor(), asio::steady_timer::time_point::max()) {}

std::shared_ptr<ServerConnection> ServerConnection::self() {
  return std::static_pointer_cast<ServerConnection>(shared_from_this());
}

core::Task<void> ServerConnection::run() {
  const bool accepted = co_await accept();
  if (!accepted) co_return;
  start_session();
  while (!closed() || alive_ > 0) co_await ended_.async_wait(core::kAwaitTuple);
}

/// Otherwise the connection has been handed over or refused.
core::Task<bool> ServerConnection::begins_with_tls(TimePoint deadline) {
  const SocketDeadline limit(socket(), deadline);
  std::uint8_t first = 0;
  const auto buffer = asio::buffer(&first, 1);
  const auto [error, size] = co_await socket().async_receive(buffer, Socket::message_peek, core::kAwaitTuple);
  if (!error && first != Preamble::kFirstByte) co_return true;
  std::optional<Preamble> preamble;
  if (!error) preamble = co_await read_preamble(socket());
  if (preamble && !closed()) {
    shared_.on_preamble(*preamble, std::move(socket()));
  } else if (std::chrono::steady_clock::now() >= deadline) {
    owner_->on_refused(*this, Refusal::kHandshakeTimeout);
  } else if (!error) {
    owner_->on_refused(*this, Refusal::kPlainText);
  }
  co_return false;
}

core::Task<bool> ServerConnection::accept() {
  const auto deadline = std::chrono::steady_clock::now() + shared_.times.handshake;
  if (shared_.on_preamble) {
    const bool tls = co_await begins_with_tls(deadline);
    if (!tls) co_return false;
  }
  check_.identity = &shared_.identity;
  check_.contexts = shared_.identity.contexts();
  joining_ = owner_->joining_handlers();
  check_.may_join = joining_ != nullptr;
  auto engine = std::make_unique<tls::TlsEngine>(check_.contexts->server, tls::TlsEngine::Role::kServer);
  tls::attach(check_, *engine);
  auto shaking = handshake(std::move(engine), check_, deadline);
  const auto agreed = co_await std::move(shaking);
  if (!agreed) {
    owner_->on_refused(*this, agreed.error());
    co_return false;
  }
  if (!check_.joining) {
    member_ = check_.id;
    joining_.reset();
  }
  if (closed()) co_return false;
  if (!owner_->on_accepted(*this, member_)) {
    close({Errc::kTooManyRequests, "too many connections"});
    co_return false;
  }
  co_return true;
}

void ServerConnection::start_session() {
  Session::Limits limits;
  limits.header_bytes = shared_.limits.header_bytes;
  limits.calls = joining_ ? shared_.limits.joining_calls : shared_.limits.calls_per_connection;
  limits.message_bytes = joining_ ? shared_.limits.joining_message_bytes : shared_.limits.message_bytes;
  limits.receiving_bytes = joining_ ? limits.calls * limits.message_bytes : shared_.limits.receiving_bytes;
  ServerSession::Listener& listener = *this;
  session_ = std::make_unique<ServerSession>(limits, listener);
  accepted_at_ = last_call_ = std::chrono::steady_clock::now();
  start(*session_, shared_.times.tick);
}

void ServerConnection::on_call(ServerSession::Call call) {
  if (closed() || finishing_) return;
  last_call_ = std::chrono::steady_clock::now();
  if (member_ && !shared_.identity.is_member(*member_)) {
    owner_->on_refused(*this, Refusal::kRemoved);
    return close({Errc::kForbidden, std::string(tls::describe(Refusal::kRemoved))});
  }
  owner_->on_call();
  if (const auto required = shared_.identity.required_level();
      check_.level < required && call.path != kDescribePath) {
    owner_->on_refused(*this, Refusal::kOldRelease);
    return session_->answer(
        call.stream,
        fail(Errc::kForbidden, core::message("feature_level_unsupported",
                                             "The cluster uses feature level {}, and this node supports only "
                                             "level {}. Upgrade Kadenza on this node.",
                                             required, check_.level)));
  }
  // Behind NAT, a member can be asked for its version again only through a relay.
  if (member_ && call.path != kDescribePath && !call.path.starts_with("/kadenza.v1.Relay/") &&
      shared_.identity.versions().admission(*member_) == Admission::kRefused) {
    owner_->on_refused(*this, Refusal::kOldRelease);
    return session_->answer(call.stream, caller_too_old());
  }
  const auto* handler = (joining_ ? *joining_ : shared_.handlers).find(call.path);
  if (handler == nullptr) {
    return session_->answer(
        call.stream, fail(Errc::kUnavailable,
                          fmt::format("this node does not support the method {}", call.path.substr(0, 100))));
  }
  // Calls that were cancelled may still be on their way out.
  if (alive_ >= 2 * shared_.limits.calls_per_connection)
    return session_->answer(call.stream, fail(Errc::kTooManyRequests, "too many concurrent requests"));
  serve(*handler, std::move(call));
}

core::Task<core::Result<std::string>> ServerConnection::serve_if_supported(
    const peers::Handlers::Raw& handler, peers::Caller caller, std::string request) {
  if (shared_.ask_version) co_await shared_.ask_version(caller.id, caller.deadline);
  const Admission admission = shared_.identity.versions().admission(caller.id);
  if (admission == Admission::kRefused) co_return caller_too_old();
  if (admission == Admission::kUnknown)
    co_return fail(Errc::kUnavailable, "the other node cannot call back to ask for this node's version");
  co_return co_await handler(caller, std::move(request));
}

void ServerConnection::serve(const peers::Handlers::Raw& handler, ServerSession::Call call) {
  const auto stream = call.stream;
  const auto running = std::make_shared<Running>(shared_.executor);
  const auto timeout = std::min<core::Duration>(call.timeout, shared_.times.call);
  running->deadline = shared_.clock.now() + timeout;
  running_.emplace(stream, running);
  update_ticks();
  ++alive_;
  const peers::Caller caller{member_.value_or(core::NodeId{}), running->deadline};
  auto finished = [self = self(), stream, running](const std::exception_ptr& failure,
                                                   core::Result<std::string> reply) {
    auto result = outcome(failure, std::move(reply));
    auto deliver = [self, stream, running, result = std::move(result)]() mutable {
      self->served(stream, running, std::move(result));
    };
    asio::dispatch(self->executor(), std::move(deliver));
  };
  const bool needs_version = member_ && !is_needed_for_contact(call.path) &&
                             shared_.identity.versions().admission(*member_) == Admission::kUnknown;
  asio::co_spawn(running->strand,
                 needs_version ? serve_if_supported(handler, caller, std::move(call.message))
                               : handler(caller, std::move(call.message)),
                 asio::bind_cancellation_slot(running->signal.slot(), std::move(finished)));
}

void ServerConnection::served(Session::Stream stream, const std::shared_ptr<Running>& running,
                              core::Result<std::string> reply) {
  --alive_;
  if (const auto found = running_.find(stream); found != running_.end() && found->second == running) {
    running_.erase(found);
    if (reply && reply->size() > peers::kMessageBytesMax) {
      core::log::error("a response of {} bytes exceeds the maximum message size", reply->size());
      reply = fail(Errc::kInternal, "the response exceeds the maximum message size");
    }
    session_->answer(stream, std::move(reply));
    flush();
  }
  if (closed()) ended_.cancel();
}

void ServerConnection::cancel(const std::shared_ptr<Running>& running) {
  asio::post(running->strand, [running] { running->signal.emit(asio::cancellation_type::terminal); });
}

void ServerConnection::on_cancelled(Session::Stream stream) {
  const auto found = running_.find(stream);
  if (found == running_.end()) return;
  cancel(found->second);
  running_.erase(found);
}

void ServerConnection::on_closed(const core::Error&) {
  for (const auto& [stream, running] : running_) cancel(running);
  running_.clear();
  ended_.cancel();
}

/// At shutdown the client closes first. If a frame of its own met a closed socket, the TCP reset would
/// discard the replies that it has not read yet.
void ServerConnection::on_session_finished() {
  if (!finishing_) return Channel::on_session_finished();
  if (!linger_until_) linger_until_ = std::chrono::steady_clock::now() + shared_.times.linger;
  update_ticks();
}

void ServerConnection::on_protocol_error() {
  owner_->on_refused(*this, Refusal::kProtocol);
}

bool ServerConnection::needs_quick_ticks() const {
  if (linger_until_) return true;
  const auto next_slow_tick = shared_.clock.now() + kSlowTicks * shared_.times.tick;
  return std::ranges::any_of(running_,
                             [&](const auto& call) { return call.second->deadline < next_slow_tick; });
}

void ServerConnection::on_tick(TimePoint now) {
  const auto instant = shared_.clock.now();
  for (const auto& [stream, running] : running_)
    if (running->deadline <= instant) cancel(running);
  const auto& times = shared_.times;
  const bool idle = session_->calls() == 0 && now - last_call_ > times.idle;
  const bool half_request = session_->calls() > running_.size() && now - last_received() > times.stalled;
  const bool stalled = half_request || (stalled_since() && now - *stalled_since() > times.stalled);
  const bool over = joining_ && now - accepted_at_ > times.joining;
  const bool lingered = linger_until_ && now >= *linger_until_;
  if (idle || stalled || over || lingered)
    close({Errc::kUnavailable, "the connection timed out due to inactivity"});
}

void ServerConnection::finish() {
  if (closed() || finishing_) return;
  finishing_ = true;
  if (!session_) return close({Errc::kUnavailable, "this node is shutting down"});
  session_->go_away();
  flush();
}

}  // namespace kadenza::distributed::rpc
