// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/rpc_server.hpp"

#include <atomic>
#include <map>
#include <mutex>
#include <optional>
#include <unordered_map>

#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "core/await_tuple.hpp"
#include "core/log.hpp"
#include "core/source.hpp"
#include "core/spawn.hpp"
#include "distributed/rpc/fair_places.hpp"
#include "distributed/rpc/server_connection.hpp"

namespace kadenza::distributed::rpc {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using core::Errc;
using core::fail;

namespace {

constexpr auto kAcceptBackOff = std::chrono::milliseconds(100);
constexpr auto kStopPoll = std::chrono::milliseconds(5);

std::string text(const tcp::endpoint& endpoint) {
  return endpoint.address().is_v6() ? fmt::format("[{}]:{}", endpoint.address().to_string(), endpoint.port())
                                    : fmt::format("{}:{}", endpoint.address().to_string(), endpoint.port());
}

core::Result<tcp::acceptor> open_acceptor(const asio::any_io_executor& executor,
                                          const tcp::endpoint& endpoint) {
  tcp::acceptor acceptor(asio::make_strand(executor));
  error_code error;
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(asio::socket_base::reuse_address(true), error);
  // As the UDP socket of the same port: on an IPv6 address also for IPv4.
  if (!error && endpoint.protocol() == tcp::v6()) acceptor.set_option(asio::ip::v6_only(false), error);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
  if (!error) return acceptor;
  return fail(error == asio::error::address_in_use ? Errc::kConflict : Errc::kInvalidArgument,
              core::message("rpc_listen_failed", "Cannot listen for other nodes on {}: {}.", text(endpoint),
                            error.message()));
}

}  // namespace

struct RpcServer::State final : ServerConnectionOwner, std::enable_shared_from_this<State> {
  struct Entry {
    std::weak_ptr<ServerConnection> connection;
    FairPlaces::Source source;
    asio::ip::address remote;
    Origin origin = Origin::kAccepted;
    core::Instant since;
    std::optional<core::NodeId> member;  ///< once it has proved who it is
    bool displaced = false;              ///< somebody else has its place, and it is being closed
  };

  State(asio::any_io_executor on, const core::Clock& clock, std::shared_ptr<tls::TlsIdentity> who,
        const peers::Handlers& handlers, Options wanted)
      : identity(std::move(who)),
        options(std::move(wanted)),
        shared{std::move(on),  clock,         *identity,           handlers,
               options.limits, options.times, options.on_preamble, options.ask_version},
        handshakes(places(options.limits.handshakes, options.times.handshake)),
        joining(places(options.limits.joining, options.times.joining)) {}

  core::Task<void> accept(tcp::acceptor& acceptor);
  void take(tcp::socket socket, Origin origin);
  core::Task<void> serve(std::shared_ptr<ServerConnection> connection);
  void leave(const ServerConnection& connection);

  bool on_accepted(const ServerConnection& connection, const std::optional<core::NodeId>& member) override;
  void on_refused(const ServerConnection& connection, Refusal reason) override;
  void on_call() override { ++calls; }
  std::shared_ptr<const peers::Handlers> joining_handlers() const override;

  FairPlaces::Options places(std::size_t count, core::Duration time);
  void displace(FairPlaces::Holder connection);
  template <class Wanted>
  std::vector<std::shared_ptr<ServerConnection>> connections_where(Wanted wanted) const;
  template <class Do>
  void on_each_strand(Do action) const;
  void close_acceptors();
  core::Task<bool> empty_by(std::chrono::steady_clock::time_point deadline) const;

  std::shared_ptr<tls::TlsIdentity> identity;
  Options options;
  ServerConnection::Shared shared;
  std::vector<std::unique_ptr<tcp::acceptor>> acceptors;  ///< fixed once start() has answered
  RefusalCounters refusals;
  std::atomic<std::uint64_t> calls = 0;
  std::atomic<bool> stopping = false;

  mutable std::mutex mutex;  ///< guards what follows
  std::shared_ptr<const peers::Handlers> for_joining;
  std::unordered_map<FairPlaces::Holder, Entry> entries;
  std::map<FairPlaces::Source, std::size_t> per_source;
  FairPlaces handshakes;
  FairPlaces joining;
  std::size_t members = 0;  ///< their connections
  std::uint64_t accepted = 0;
  std::size_t accepting = 0;
};

core::Task<void> RpcServer::State::accept(tcp::acceptor& acceptor) {
  while (!stopping) {
    const auto strand = asio::make_strand(shared.executor);
    auto [error, socket] = co_await acceptor.async_accept(strand, core::kAwaitTuple);
    if (!error) {
      take(std::move(socket), Origin::kAccepted);
    } else if (error == asio::error::operation_aborted || error == asio::error::bad_descriptor) {
      break;
    } else if (error != asio::error::connection_aborted) {  // out of descriptors or memory
      core::log::warn("cannot accept connections from other nodes: {}", error.message());
      asio::steady_timer timer(acceptor.get_executor(), kAcceptBackOff);
      co_await timer.async_wait(core::kAwaitTuple);
    }
  }
  error_code ignored;
  acceptor.close(ignored);  // stop() can return before the close that it posted has run
  const std::lock_guard lock(mutex);
  --accepting;
}

/// Who means well needs a small part of the time that is allowed.
FairPlaces::Options RpcServer::State::places(std::size_t count, core::Duration time) {
  return {count, time / 5, [this](FairPlaces::Holder connection) { displace(connection); }};
}

void RpcServer::State::displace(FairPlaces::Holder holder) {
  auto& entry = entries.at(holder);
  entry.displaced = true;
  refusals.add(Refusal::kOverLimit);
  const auto connection = entry.connection.lock();
  if (connection == nullptr) return;
  asio::post(connection->executor(), [connection] {
    connection->close({Errc::kTooManyRequests, std::string(tls::describe(Refusal::kOverLimit))});
  });
}

void RpcServer::State::take(tcp::socket socket, Origin origin) {
  error_code error;
  const auto remote = socket.remote_endpoint(error);
  if (error || stopping) return;
  const auto source = core::source_of(remote.address());
  const auto executor = socket.get_executor();
  const auto connection = std::make_shared<ServerConnection>(std::move(socket), shared, shared_from_this());
  {
    const std::lock_guard lock(mutex);
    const auto of_source = per_source.find(source);
    const bool too_many =
        of_source != per_source.end() && of_source->second >= options.limits.connections_per_source;
    if (too_many || !handshakes.take(source, connection.get(), shared.clock.now()))
      return refusals.add(Refusal::kOverLimit);
    ++per_source[source];
    entries.emplace(connection.get(),
                    Entry{connection, source, remote.address(), origin, shared.clock.now(), {}});
  }
  auto serving = [self = shared_from_this(), connection] { return self->serve(connection); };
  core::spawn(executor, std::move(serving));
}

core::Task<void> RpcServer::State::serve(std::shared_ptr<ServerConnection> connection) {
  auto running = connection->run();
  co_await std::move(running);
  leave(*connection);
}

void RpcServer::State::leave(const ServerConnection& connection) {
  const std::lock_guard lock(mutex);
  const auto found = entries.find(&connection);
  handshakes.leave(&connection);
  joining.leave(&connection);
  if (found->second.member) --members;
  const auto of_source = per_source.find(found->second.source);
  if (--of_source->second == 0) per_source.erase(of_source);
  entries.erase(found);
}

bool RpcServer::State::on_accepted(const ServerConnection& connection,
                                   const std::optional<core::NodeId>& member) {
  if (member && options.on_member) options.on_member(*member);
  const std::lock_guard lock(mutex);
  if (!handshakes.leave(&connection)) return false;
  auto& entry = entries.at(&connection);
  if (entry.origin == (member ? Origin::kForJoiner : Origin::kForMember)) {
    refusals.add(Refusal::kProtocol);
    return false;
  }
  const bool has_place = member ? members < options.limits.connections
                                : joining.take(entry.source, &connection, shared.clock.now());
  if (!has_place) {
    refusals.add(Refusal::kOverLimit);
    return false;
  }
  entry.member = member;
  if (member) ++members;
  ++accepted;
  return !stopping;
}

void RpcServer::State::on_refused(const ServerConnection& connection, Refusal reason) {
  const std::lock_guard lock(mutex);
  if (!entries.at(&connection).displaced) refusals.add(reason);
}

std::shared_ptr<const peers::Handlers> RpcServer::State::joining_handlers() const {
  const std::lock_guard lock(mutex);
  return for_joining;
}

template <class Wanted>
std::vector<std::shared_ptr<ServerConnection>> RpcServer::State::connections_where(Wanted wanted) const {
  std::vector<std::shared_ptr<ServerConnection>> found;
  const std::lock_guard lock(mutex);
  for (const auto& [raw, entry] : entries) {
    if (!wanted(entry)) continue;
    if (auto held = entry.connection.lock()) found.push_back(std::move(held));
  }
  return found;
}

template <class Do>
void RpcServer::State::on_each_strand(Do action) const {
  for (const auto& connection : connections_where([](const Entry&) { return true; }))
    asio::dispatch(connection->executor(), [connection, action] { action(*connection); });
}

void RpcServer::State::close_acceptors() {
  for (auto& acceptor : acceptors)
    asio::post(acceptor->get_executor(), [self = shared_from_this(), &acceptor] {
      error_code ignored;
      acceptor->close(ignored);
    });
}

core::Task<bool> RpcServer::State::empty_by(std::chrono::steady_clock::time_point deadline) const {
  asio::steady_timer timer(co_await asio::this_coro::executor);
  for (;;) {
    {
      const std::lock_guard lock(mutex);
      if (entries.empty() && accepting == 0) co_return true;
    }
    if (std::chrono::steady_clock::now() >= deadline) co_return false;
    timer.expires_after(kStopPoll);
    co_await timer.async_wait(core::kAwaitTuple);
  }
}

RpcServer::RpcServer(asio::any_io_executor executor, const core::Clock& clock,
                     std::shared_ptr<tls::TlsIdentity> identity, const peers::Handlers& handlers,
                     Options options)
    : state_(std::make_shared<State>(std::move(executor), clock, std::move(identity), handlers,
                                     std::move(options))) {}

RpcServer::~RpcServer() = default;

core::Result<void> RpcServer::start() {
  for (const auto& endpoint : state_->options.listen) {
    auto acceptor = open_acceptor(state_->shared.executor, endpoint);
    if (!acceptor) {
      state_->acceptors.clear();
      return std::unexpected(std::move(acceptor).error());
    }
    state_->acceptors.push_back(std::make_unique<tcp::acceptor>(std::move(*acceptor)));
  }
  state_->accepting = state_->acceptors.size();
  for (auto& acceptor : state_->acceptors) {
    auto accepting = [state = state_, &acceptor = *acceptor] { return state->accept(acceptor); };
    core::spawn(acceptor->get_executor(), std::move(accepting));
  }
  return {};
}

std::vector<tcp::endpoint> RpcServer::endpoints() const {
  std::vector<tcp::endpoint> list;
  for (const auto& acceptor : state_->acceptors) {
    error_code ignored;
    list.push_back(acceptor->local_endpoint(ignored));
  }
  return list;
}

void RpcServer::set_joining(std::shared_ptr<const peers::Handlers> handlers) {
  const std::lock_guard lock(state_->mutex);
  state_->for_joining = std::move(handlers);
}

void RpcServer::adopt(Socket socket, Origin origin) {
  state_->take(move_to(asio::make_strand(state_->shared.executor), std::move(socket)), origin);
}

std::optional<asio::ip::address> RpcServer::address_of(const core::NodeId& member) const {
  const std::lock_guard lock(state_->mutex);
  const State::Entry* latest = nullptr;
  for (const auto& [holder, entry] : state_->entries) {
    if (entry.member != member || entry.origin != Origin::kAccepted) continue;
    if (latest == nullptr || latest->since < entry.since) latest = &entry;
  }
  return latest != nullptr ? std::optional(latest->remote) : std::nullopt;
}

void RpcServer::drop(const core::NodeId& node) {
  const auto theirs = [&node](const State::Entry& entry) { return entry.member == node; };
  for (const auto& connection : state_->connections_where(theirs)) {
    state_->refusals.add(Refusal::kRemoved);
    asio::dispatch(connection->executor(), [connection] {
      connection->close({Errc::kForbidden, std::string(tls::describe(Refusal::kRemoved))});
    });
  }
}

RpcServerSnapshot RpcServer::snapshot() const {
  const std::lock_guard lock(state_->mutex);
  return {.connections = state_->members + state_->joining.taken(),
          .handshakes = state_->handshakes.taken(),
          .accepted = state_->accepted,
          .calls = state_->calls,
          .refusals = state_->refusals.snapshot()};
}

core::Task<void> RpcServer::stop(std::chrono::milliseconds patience) {
  const auto state = state_;
  state->stopping = true;
  state->close_acceptors();
  state->on_each_strand([](ServerConnection& connection) { connection.finish(); });
  const bool finished = co_await state->empty_by(std::chrono::steady_clock::now() + patience);
  if (finished) co_return;
  state->on_each_strand([](ServerConnection& connection) {
    connection.close({Errc::kUnavailable, "this node is shutting down"});
  });
  co_await state->empty_by(std::chrono::steady_clock::time_point::max());
}

}  // namespace kadenza::distributed::rpc
