// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/steady_timer.hpp>

#include "distributed/rpc/client_connection.hpp"
#include "distributed/rpc/route.hpp"

namespace kadenza::distributed::rpc {

/// Tries the routes to one node, staggered as in Happy Eyeballs (RFC 8305). A route has won only after the
/// TLS handshake, because a private address may belong to another machine here. Call it only on its strand;
/// its attempts keep it alive.
class ConnectionRace : public std::enable_shared_from_this<ConnectionRace> {
 public:
  using Connection = std::shared_ptr<ClientConnection>;

  struct Hooks {
    std::function<Connection(OpenLink)> make;
    /// May be called more than once: running attempts continue after a relayed route has won, since one may
    /// be direct.
    std::function<void(Connection)> won;
    /// Called if no route has won. The refusal is that of the first node which answered and was not trusted.
    std::function<void(const core::Error&, std::optional<Refusal>)> lost;
    /// Called once, after all other hooks.
    std::function<void()> ended;
  };

  /// `timeout` is that of each route, TCP and TLS together.
  ConnectionRace(const boost::asio::any_io_executor& strand, std::vector<Route> routes,
                 std::chrono::milliseconds timeout, Hooks hooks);

  void start();
  /// Ends the attempts under way and begins no more.
  void cancel();

 private:
  struct Attempt {
    Route route;
    boost::asio::cancellation_signal signal;
    Connection handshaking;
    std::string error;
  };

  void begin_next();
  core::Task<void> run(Attempt& attempt);
  /// `number` counts from 1.
  void attempt_ended(std::size_t number);

  std::deque<Attempt> attempts_;
  std::chrono::milliseconds timeout_;
  Hooks hooks_;
  boost::asio::steady_timer stagger_;
  std::size_t begun_ = 0;
  std::size_t running_ = 0;
  std::optional<Refusal> refusal_;
  bool won_ = false;
  bool cancelled_ = false;
};

}  // namespace kadenza::distributed::rpc
