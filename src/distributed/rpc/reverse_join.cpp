// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/reverse_join.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/write.hpp>

#include "core/await_tuple.hpp"
#include "distributed/rpc/preamble.hpp"
#include "distributed/rpc/udp_socket.hpp"

namespace kadenza::distributed::rpc {
namespace {

constexpr std::uint8_t kJoinerWaits = 'W';
constexpr std::chrono::seconds kIssuerPreambleTimeout{2};

Preamble issuer_preamble(const core::Digest& authority) {
  Preamble preamble{.kind = Preamble::Kind::kIssuer};
  std::copy_n(authority.bytes.begin(), preamble.value.size(), preamble.value.begin());
  return preamble;
}

core::Result<void> listen_for_issuer(boost::asio::ip::tcp::acceptor& acceptor,
                                     const Socket::endpoint_type& local) {
  boost::system::error_code error;
  acceptor.open(local.protocol(), error);
  if (!error) acceptor.set_option(Socket::reuse_address(true), error);
  if (!error && local.address().is_v6()) acceptor.set_option(boost::asio::ip::v6_only(false), error);
  if (!error) acceptor.bind(local, error);
  if (!error) acceptor.listen(Socket::max_listen_connections, error);
  if (!error) return {};
  return core::fail(core::Errc::kConflict,
                    core::message("rpc_listen_failed", "Cannot listen for other nodes on {}: {}.",
                                  from_asio({local.address(), local.port()}).text(), error.message()));
}

core::Task<bool> greet_issuer(Socket& socket, Preamble expected) {
  const SocketDeadline limit(socket, std::chrono::steady_clock::now() + kIssuerPreambleTimeout);
  const auto preamble = co_await read_preamble(socket);
  if (!preamble || preamble->kind != expected.kind || preamble->value != expected.value) co_return false;
  boost::system::error_code error;
  boost::asio::write(socket, boost::asio::buffer(&kJoinerWaits, 1), error);
  co_return !error;
}

core::Task<core::Result<OpenLink>> take_accepted(std::shared_ptr<Socket> socket) {
  const auto executor = co_await boost::asio::this_coro::executor;
  if (!socket->is_open()) co_return core::fail(core::Errc::kUnavailable, "the issuer's connection has ended");
  OpenLink opened{move_to(executor, std::move(*socket)), {.kind = Link::Kind::kReversed}};
  co_return opened;
}

}  // namespace

core::Task<core::Result<Socket>> dial_joiner(kademlia::Endpoint to, core::Digest authority,
                                             TimePoint deadline) {
  const Preamble preamble = issuer_preamble(authority);
  auto socket = co_await connect_with(preamble, to, deadline);
  if (!socket) co_return socket;
  const SocketDeadline limit(*socket, deadline);
  std::uint8_t answer = 0;
  const auto buffer = boost::asio::buffer(&answer, 1);
  const auto [error, size] = co_await boost::asio::async_read(*socket, buffer, core::kAwaitTuple);
  if (error || answer != kJoinerWaits)
    co_return core::fail(core::Errc::kUnavailable, "no joiner waits there");
  co_return socket;
}

core::Task<core::Result<Socket>> accept_issuer(Socket::endpoint_type local, core::Digest authority,
                                               TimePoint deadline) {
  const auto executor = co_await boost::asio::this_coro::executor;
  const auto acceptor = std::make_shared<boost::asio::ip::tcp::acceptor>(executor);
  KADENZA_CO_TRY_VOID(listen_for_issuer(*acceptor, local));
  boost::asio::steady_timer limit(executor, deadline);
  limit.async_wait([watched = std::weak_ptr(acceptor)](boost::system::error_code ignored) {
    if (const auto listening = watched.lock()) listening->close(ignored);
  });
  const Preamble expected = issuer_preamble(authority);
  while (acceptor->is_open()) {
    Socket socket(executor);
    const auto [error] = co_await acceptor->async_accept(socket, core::kAwaitTuple);
    if (error) continue;
    const bool is_issuer = co_await greet_issuer(socket, expected);
    if (is_issuer) co_return std::move(socket);
  }
  co_return core::fail(core::Errc::kUnavailable, "the issuer did not connect to this machine");
}

Route route_over(Socket socket) {
  return {.open = [held = std::make_shared<Socket>(std::move(socket))](TimePoint) {
    return take_accepted(held);
  }};
}

}  // namespace kadenza::distributed::rpc
