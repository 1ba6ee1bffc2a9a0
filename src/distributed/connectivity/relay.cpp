// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/relay.hpp"

#include <algorithm>

#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

#include "core/await_on.hpp"
#include "core/await_tuple.hpp"
#include "core/source.hpp"
#include "distributed/connectivity/address_record.hpp"

namespace kadenza::distributed::connectivity {
namespace {

constexpr std::chrono::seconds kPollTime{60};
/// Between two polls; long enough for a client whose address has changed to notice and come back.
constexpr std::chrono::seconds kPollGap{12};
constexpr std::chrono::seconds kOfferTime{5};
constexpr std::chrono::seconds kCircuitIdle{90};
constexpr std::chrono::seconds kCircuitCheck{5};
constexpr std::size_t kOffersMax = 64;
constexpr std::size_t kCircuitsMax = 1024;
constexpr std::size_t kCircuitsPerClientMax = 128;

constexpr std::size_t kJoinsPerMinute = 30;
constexpr std::ptrdiff_t kJoinsPerMinuteAndSource = 6;
constexpr std::chrono::seconds kJoinTime{30};
constexpr std::uint64_t kJoinBytes = 5 << 20;  ///< the reply holds the cluster document

rpc::TimePoint relay_now() {
  return std::chrono::steady_clock::now();
}

void tell_joiner(rpc::Socket& socket, rpc::JoinRelayStatus status) {
  boost::system::error_code ignored;
  socket.write_some(boost::asio::buffer(&status, sizeof status), ignored);
}

}  // namespace

struct Relay::Circuit {
  Circuit(Relay& owner, const core::NodeId& to, rpc::Socket to_socket, std::optional<core::NodeId> from)
      : relay(owner),
        client(to),
        caller(from),
        client_socket(std::move(to_socket)),
        caller_socket(client_socket.get_executor()),
        check(client_socket.get_executor()) {
    ++relay.circuits_;
    ++relay.clients_[client].circuits;
  }
  Circuit(const Circuit&) = delete;
  Circuit& operator=(const Circuit&) = delete;
  ~Circuit() {
    --relay.circuits_;
    --relay.clients_[client].circuits;
  }

  void close() {
    boost::system::error_code ignored;
    client_socket.close(ignored);
    caller_socket.close(ignored);
    check.cancel();
  }

  Relay& relay;
  const core::NodeId client;
  const std::optional<core::NodeId> caller;  ///< none: a joiner
  rpc::Socket client_socket;
  rpc::Socket caller_socket;
  boost::asio::steady_timer check;
  const rpc::TimePoint began = relay_now();
  rpc::TimePoint moved = began;
  std::uint64_t bytes = 0;
};

void Relay::serve(peers::Handlers& handlers) {
  handlers.add<v1::RelayListenRequest>([this](peers::Caller caller, const v1::RelayListenRequest& request) {
    return core::await_on(parts_.tasks.strand(),
                          [this, caller, first = request.first()] { return listen(caller.id, first); });
  });
  handlers.add<v1::RelayOpenRequest>([this](peers::Caller caller, const v1::RelayOpenRequest& request) {
    return core::await_on(parts_.tasks.strand(),
                          [this, caller, request] { return open(caller.id, request); });
  });
}

void Relay::close() {
  closed_ = true;
  for (const auto& [id, client] : clients_) {
    if (const auto poll = client.poll.lock()) poll->cancel();
  }
}

bool Relay::has_client(const core::NodeId& node) const {
  const std::lock_guard lock(mutex_);
  const auto found = present_.find(node);
  return found != present_.end() && relay_now() < found->second;
}

void Relay::present_until(const core::NodeId& client, rpc::TimePoint time) {
  const std::lock_guard lock(mutex_);
  present_[client] = time;
}

core::Task<core::Result<v1::RelayListenReply>> Relay::listen(core::NodeId caller, bool first) {
  Client& client = clients_[caller];
  const auto poll = std::make_shared<boost::asio::steady_timer>(parts_.tasks.strand(), kPollTime);
  const auto cancellation = co_await boost::asio::this_coro::cancellation_state;
  client.poll = poll;
  present_until(caller, relay_now() + kPollTime + kPollGap);
  if (!first && !closed_ && std::ranges::all_of(client.offers, &Offer::sent))
    co_await poll->async_wait(core::kAwaitTuple);
  if (closed_) co_return core::fail(core::Errc::kUnavailable, "this node is shutting down");
  v1::RelayListenReply reply;
  if (client.poll.lock() != poll) co_return reply;  // a poll on a newer connection has taken over
  if (cancellation.cancelled() != boost::asio::cancellation_type::none) {
    present_until(caller, {});
    co_return reply;
  }
  present_until(caller, relay_now() + kPollGap);
  for (Offer& pending : client.offers) {
    if ((first || !pending.sent) && pending.expires > relay_now()) *reply.add_offers() = pending.message;
    pending.sent = true;
  }
  co_return reply;
}

core::Result<void> Relay::offer(const core::NodeId& client, v1::RelayOffer message) {
  if (closed_ || !has_client(client) || !parts_.is_member(client))
    return core::fail(core::Errc::kUnavailable, "the node is not connected to its relay");
  Client& state = clients_[client];
  std::erase_if(state.offers, [](const Offer& old) { return old.expires <= relay_now(); });
  if (state.offers.size() >= kOffersMax)
    return core::fail(core::Errc::kUnavailable, "too many connections to the node are being opened");
  state.offers.push_back({std::move(message), relay_now() + kOfferTime});
  if (const auto poll = state.poll.lock()) poll->cancel();
  return {};
}

core::Task<core::Result<rpc::Socket>> Relay::summon(core::NodeId client, bool for_joiner,
                                                    rpc::TimePoint deadline) {
  Rendezvous::Expected expected(parts_.rendezvous);
  v1::RelayOffer message;
  message.set_ticket(expected.ticket());
  message.set_joiner(for_joiner);
  KADENZA_CO_TRY_VOID(offer(client, message));
  auto socket = co_await expected.wait(deadline);
  std::erase_if(clients_[client].offers,
                [&](const Offer& made) { return made.message.ticket() == message.ticket(); });
  if (!socket) co_return core::fail(core::Errc::kUnavailable, "the node does not respond to its relay");
  co_return std::move(*socket);
}

core::Task<core::Result<v1::RelayOpenReply>> Relay::open(core::NodeId caller, v1::RelayOpenRequest request) {
  const auto target = node_from(request.target());
  if (!target || (!request.call_back_ticket().empty() && !ticket_preamble(request.call_back_ticket())))
    co_return core::fail(core::Errc::kInvalidArgument, "the target or the ticket has the wrong length");
  if (!parts_.is_member(*target))
    co_return core::fail(core::Errc::kForbidden, "a relay forwards only to members of the cluster");
  v1::RelayOpenReply reply;
  if (!request.call_back_ticket().empty()) {
    v1::RelayOffer message;
    message.set_ticket(request.call_back_ticket());
    message.set_call_back(to_field(caller));
    KADENZA_CO_TRY_VOID(offer(*target, std::move(message)));
    co_return reply;
  }
  const auto address = has_client(*target) ? std::nullopt : parts_.address(*target);
  const rpc::TimePoint deadline = relay_now() + kOfferTime;
  auto opening = address ? rpc::connect_to(*address, deadline) : summon(*target, false, deadline);
  auto socket = co_await std::move(opening);
  if (!socket) co_return std::unexpected(std::move(socket).error());
  if (circuits_ >= kCircuitsMax || clients_[*target].circuits >= kCircuitsPerClientMax)
    co_return core::fail(core::Errc::kTooManyRequests, "the relay has reached its connection limit");
  auto circuit = std::make_shared<Circuit>(*this, *target, std::move(*socket), caller);
  auto expected = std::make_unique<Rendezvous::Expected>(parts_.rendezvous);
  reply.set_ticket(expected->ticket());
  auto complete = [this, circuit = std::move(circuit), expected = std::move(expected)]() -> core::Task<void> {
    auto other_end = co_await expected->wait(relay_now() + kOfferTime);
    if (!other_end) co_return;
    circuit->caller_socket = std::move(*other_end);
    start(circuit);
  };
  parts_.tasks.spawn(std::move(complete));
  co_return reply;
}

bool Relay::may_join(const boost::asio::ip::address& source) {
  std::erase_if(joins_, [](const auto& join) { return join.second + std::chrono::minutes(1) < relay_now(); });
  const auto own = std::ranges::count_if(joins_, [&](const auto& join) { return join.first == source; });
  if (joins_.size() >= kJoinsPerMinute || own >= kJoinsPerMinuteAndSource) return false;
  joins_.emplace_back(source, relay_now());
  return true;
}

void Relay::admit_joiner(const rpc::Preamble::Value& authority, rpc::Socket socket) {
  parts_.tasks.spawn([this, issuer = parts_.issuer(authority), socket = std::move(socket)]() mutable {
    return connect_joiner(issuer, rpc::move_to(parts_.tasks.strand(), std::move(socket)));
  });
}

/// Only a stranger who knows the fingerprint counts against the limit, so that others cannot use it up.
core::Task<void> Relay::connect_joiner(std::optional<core::NodeId> issuer, rpc::Socket socket) {
  boost::system::error_code error;
  const auto remote = socket.remote_endpoint(error);
  if (error || !issuer) co_return tell_joiner(socket, rpc::JoinRelayStatus::kIssuerAbsent);
  if (!may_join(core::source_of(remote.address())))
    co_return tell_joiner(socket, rpc::JoinRelayStatus::kRateLimited);
  auto summoned = co_await summon(*issuer, true, relay_now() + kOfferTime);
  if (!summoned) co_return tell_joiner(socket, rpc::JoinRelayStatus::kIssuerAbsent);
  tell_joiner(socket, rpc::JoinRelayStatus::kConnected);
  const auto circuit = std::make_shared<Circuit>(*this, *issuer, std::move(*summoned), std::nullopt);
  circuit->caller_socket = std::move(socket);
  start(circuit);
}

void Relay::start(const std::shared_ptr<Circuit>& circuit) {
  boost::system::error_code ignored;
  circuit->client_socket.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
  circuit->caller_socket.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
  auto& tasks = parts_.tasks;
  tasks.spawn([this, circuit] { return forward(circuit, circuit->caller_socket, circuit->client_socket); });
  tasks.spawn([this, circuit] { return forward(circuit, circuit->client_socket, circuit->caller_socket); });
  tasks.spawn([this, circuit] { return supervise(circuit); });
}

core::Task<void> Relay::forward(std::shared_ptr<Circuit> circuit, rpc::Socket& from, rpc::Socket& to) {
  // A fiftieth of a second at a time, so that a busy circuit does not hold up the others.
  const auto chunk_max = std::clamp<std::size_t>(parts_.bytes_per_second / 50, 1 << 10, 64 << 10);
  while (circuit->caller || circuit->bytes < kJoinBytes) {
    boost::system::error_code ignored;
    // Most circuits are idle, and wait with a small buffer.
    std::vector<std::uint8_t> chunk(std::clamp<std::size_t>(from.available(ignored), 1 << 10, chunk_max));
    const auto space = boost::asio::buffer(chunk);
    const auto [read_error, size] = co_await from.async_read_some(space, core::kAwaitTuple);
    if (read_error) break;
    co_await throttle(size);
    const auto data = boost::asio::buffer(chunk, size);
    const auto [write_error, written] = co_await boost::asio::async_write(to, data, core::kAwaitTuple);
    if (write_error) break;
    bytes_ += written;
    circuit->bytes += written;
    circuit->moved = relay_now();
  }
  circuit->close();
}

core::Task<void> Relay::supervise(std::shared_ptr<Circuit> circuit) {
  while (circuit->caller_socket.is_open() && relay_now() - circuit->moved < kCircuitIdle &&
         parts_.is_member(circuit->client) &&
         (circuit->caller ? parts_.is_member(*circuit->caller) : relay_now() - circuit->began < kJoinTime)) {
    circuit->check.expires_after(kCircuitCheck);
    co_await circuit->check.async_wait(core::kAwaitTuple);
  }
  circuit->close();
}

core::Task<void> Relay::throttle(std::size_t bytes) {
  const auto delay = bandwidth_limiter_.delay(bytes, relay_now());
  if (delay.count() <= 0) co_return;
  boost::asio::steady_timer timer(parts_.tasks.strand(), delay);
  co_await timer.async_wait(boost::asio::use_awaitable);
}

}  // namespace kadenza::distributed::connectivity
