// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"
#include "distributed/peers/peers.hpp"
#include "distributed/rpc/refusals.hpp"
#include "distributed/rpc/route.hpp"
#include "distributed/rpc/tls/tls_identity.hpp"

namespace kadenza::distributed::rpc {

struct PeerTimes {
  std::chrono::milliseconds connect{5'000};  ///< TCP and TLS together
  std::chrono::milliseconds idle{25'000};    ///< without a call; some routers forget a connection after 30 s
  std::chrono::milliseconds quiet{
      1'000};  ///< without a byte while a call waits, until we ask: are you there?
  std::chrono::milliseconds answer{2'000};  ///< for that, until the connection is given up
  std::chrono::milliseconds back_off{100};  ///< after the first failed attempt to connect; doubles
  std::chrono::milliseconds back_off_max{2'000};
  std::chrono::milliseconds tick{250};  ///< how exactly idle, quiet and answer are kept
};

/// All connections to others, at one moment.
struct PeerConnectionsSnapshot {
  std::size_t connections = 0;           ///< open and ready
  std::uint64_t calls = 0;               ///< since the start
  std::uint64_t connected = 0;           ///< connections that came about, since the start
  std::uint64_t unreachable = 0;         ///< attempts to connect that TCP failed, since the start
  std::uint64_t broken = 0;              ///< connections that had answered and ended otherwise than idle
  RefusalCounters::Snapshot refusals{};  ///< of others by us, in TLS: a wrong node, another cluster …
};

/// The connection to one node, at one moment.
struct PeerStatus {
  bool connected = false;
  std::optional<Link> link;  ///< of the latest connection; none if an attempt has failed since
  std::string error;         ///< of that attempt
};

/// Calls to other nodes over mutual TLS 1.3: one connection to each node, opened when it is first called,
/// shared by all calls, closed when idle. A node that could not be reached is not tried again for a moment:
/// calls fail at once meanwhile. `executor` is an io_context's, run by any number of threads; each node has a
/// strand. All members are thread-safe.
class PeerConnections final : public peers::Peers {
 public:
  /// `clock` outlives it and is the machine's own.
  PeerConnections(boost::asio::any_io_executor executor, const core::Clock& clock,
                  std::shared_ptr<tls::TlsIdentity> identity, PeerTimes times = {});
  PeerConnections(const PeerConnections&) = delete;
  PeerConnections& operator=(const PeerConnections&) = delete;
  ~PeerConnections() override;

  /// The routes to a node, the best first. Called on any thread.
  using Routes = std::function<std::vector<Route>(const kademlia::Contact&)>;
  /// Changes when the routes to a node may have; a relayed connection then races them again. Any thread.
  using RoutesVersion = std::function<std::uint64_t(const core::NodeId&)>;
  /// Before the first call. Without it the only route is the contact's endpoint.
  void set_routes(Routes routes, RoutesVersion version = {});

  /// As Peers::call(). A node to which a connection is open is called on it, whatever `to` says of its
  /// endpoint. Cancelled: kCancelled, at once. A node that announces no version is first asked for it, and
  /// one that is too old is kUnavailable, until Describe or a handshake shows an upgrade.
  core::Task<peers::Answer> call(kademlia::Contact to, std::string_view path, std::string request,
                                 core::Deadline deadline) override;

  /// Closes the connection to a node; calls under way fail (kUnavailable).
  void drop(const core::NodeId& node);

  /// Lets the next call to a node connect at once, even if an attempt has just failed.
  void reset_back_off(const core::NodeId& node);

  PeerStatus status(const core::NodeId& node) const;
  PeerConnectionsSnapshot snapshot() const;

  /// Closes all connections; calls under way and to come fail (kUnavailable). Answers when all are closed.
  core::Task<void> stop();

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace kadenza::distributed::rpc
