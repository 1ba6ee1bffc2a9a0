// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/route.hpp"

#include <utility>

#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "core/await_tuple.hpp"
#include "distributed/rpc/udp_socket.hpp"

namespace kadenza::distributed::rpc {
namespace {

/// Keeps packets within 1280 bytes, IPv6's minimum MTU. Tunnels and PPPoE links often drop larger ones
/// without the ICMP message that path MTU discovery needs. The limit is sent in the SYN, so it holds both
/// ways.
void limit_segment_size(Socket& socket, const Socket::protocol_type& protocol) {
  constexpr int kSegmentBytesMax = 1220;
  boost::system::error_code error;
  socket.open(protocol, error);
  if (error) return;  // connecting reports it
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_MAXSEG, &kSegmentBytesMax, sizeof kSegmentBytesMax);
}

core::Task<core::Result<OpenLink>> open_direct(kademlia::Endpoint to, TimePoint deadline) {
  auto socket = co_await connect_to(to, deadline);
  if (!socket) co_return std::unexpected(std::move(socket).error());
  OpenLink opened{std::move(*socket), {.endpoint = to}};
  co_return opened;
}

}  // namespace

SocketDeadline::SocketDeadline(Socket& socket, TimePoint deadline)
    : socket_(std::make_shared<Socket*>(&socket)), timer_(socket.get_executor(), deadline) {
  timer_.async_wait([watched = socket_](boost::system::error_code error) {
    if (!error && *watched != nullptr) (*watched)->close(error);
  });
}

core::Task<core::Result<Socket>> connect_to(kademlia::Endpoint to, TimePoint deadline) {
  const auto executor = co_await boost::asio::this_coro::executor;
  Socket socket(executor);
  const SocketDeadline limit(socket, deadline);
  const auto address = to_asio(to);
  const Socket::endpoint_type remote(address.address(), address.port());
  if (!to.is_loopback()) limit_segment_size(socket, remote.protocol());
  const auto [error] = co_await socket.async_connect(remote, core::kAwaitTuple);
  if (!error && socket.is_open()) co_return std::move(socket);
  const bool late = std::chrono::steady_clock::now() >= deadline;
  co_return core::fail(core::Errc::kUnavailable,
                       core::message("node_connection_failed", "cannot connect to {} ({})", to.text(),
                                     late ? "timed out" : error.message()));
}

Route direct_route(kademlia::Endpoint to, std::chrono::milliseconds delay) {
  return {delay, [to](TimePoint deadline) { return open_direct(to, deadline); }};
}

Socket move_to(const boost::asio::any_io_executor& executor, Socket socket) {
  Socket moved(executor);
  boost::system::error_code error;
  const auto protocol = socket.local_endpoint(error).protocol();
  if (!error) moved.assign(protocol, socket.release(error), error);
  return moved;
}

}  // namespace kadenza::distributed::rpc
