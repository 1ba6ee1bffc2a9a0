// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"
#include "distributed/kademlia/endpoint.hpp"

/// The ways to open a TCP connection to another node: dialled, reversed or relayed. A Route gives a connected
/// socket, on which the caller then starts TLS. Deadlines here are in real time.
namespace kadenza::distributed::rpc {

using Socket = boost::asio::ip::tcp::socket;
using TimePoint = std::chrono::steady_clock::time_point;

/// How a connection was established. In every case the caller is the TLS client and the other node the
/// server.
struct Link {
  enum class Kind : std::uint8_t {
    kDialled,   ///< we connected to `endpoint`
    kReversed,  ///< the other node connected to us, because we asked it to
    kRelayed,   ///< both connected to `relay`
  };

  Kind kind = Kind::kDialled;
  kademlia::Endpoint endpoint = {};
  core::NodeId relay = {};
};

struct OpenLink {
  Socket socket;
  Link link;
};

/// One way to get a socket to a node.
struct Route {
  /// How long after the previous route this one starts. It starts at once if the previous one fails.
  std::chrono::milliseconds delay{};
  /// Gives a socket on the executor of the coroutine. May be cancelled. kUnavailable.
  std::function<core::Task<core::Result<OpenLink>>(TimePoint deadline)> open;
};

/// Opens a TCP connection on the calling coroutine's executor. Fails with kUnavailable.
core::Task<core::Result<Socket>> connect_to(kademlia::Endpoint to, TimePoint deadline);
Route direct_route(kademlia::Endpoint to, std::chrono::milliseconds delay = {});

/// Moves a connection to another executor. No operation may be pending on it.
Socket move_to(const boost::asio::any_io_executor& executor, Socket socket);

/// Closes a socket at a deadline, unless this object ends first. On the socket's strand.
class SocketDeadline {
 public:
  SocketDeadline(Socket& socket, TimePoint deadline);
  SocketDeadline(const SocketDeadline&) = delete;
  SocketDeadline& operator=(const SocketDeadline&) = delete;
  ~SocketDeadline() { *socket_ = nullptr; }

 private:
  std::shared_ptr<Socket*> socket_;
  boost::asio::steady_timer timer_;
};

}  // namespace kadenza::distributed::rpc
