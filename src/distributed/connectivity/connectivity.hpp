// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/network.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/connectivity/address_record.hpp"
#include "distributed/identity/node_key.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/rpc/kademlia_driver.hpp"
#include "distributed/rpc/peer_connections.hpp"
#include "distributed/rpc/rpc_server.hpp"

namespace kadenza::distributed::connectivity {

/// Makes every member callable by its id, whatever routers lie between: it tests whether this node is
/// reachable, maps its port, keeps its relays, publishes its address record, relays for others, and gives
/// `peers` its routes. Thread-safe. All parts outlive it; it must outlive calls through `peers` and `server`.
class Connectivity {
 public:
  struct Parts {
    boost::asio::any_io_executor io;
    boost::asio::any_io_executor blocking;
    const core::Clock& clock;
    core::Timers& timers;
    std::shared_ptr<const identity::NodeKey> key;
    std::shared_ptr<rpc::tls::TlsIdentity> identity;
    const cluster::ClusterDocument& document;
    rpc::PeerConnections& peers;
    rpc::RpcServer& server;
    rpc::KademliaDriver& kademlia;
    /// Returns the configured addresses and the current ones of the network interfaces, as "HOST:PORT".
    std::function<std::vector<std::string>()> addresses;
    /// Writes the signed record into the cluster document and spreads it.
    std::function<core::Task<void>(std::string)> publish;
    /// Exchanges the cluster document with a member that this node's copy does not list yet.
    std::function<core::Task<core::Result<void>>(kademlia::Contact)> compare_with;
    bool port_mapping = false;
    std::uint64_t relay_rate = 0;  ///< bytes per second; more than 0
  };

  explicit Connectivity(Parts parts);
  Connectivity(const Connectivity&) = delete;
  Connectivity& operator=(const Connectivity&) = delete;
  ~Connectivity();

  /// Registers the RPC handlers. Call it before the server starts.
  void serve(peers::Handlers& handlers);
  /// For RpcServer::Options::on_preamble.
  void on_preamble(const rpc::Preamble& preamble, rpc::Socket socket);
  void start();
  /// Stops the background tasks and removes the port mapping. Call it once, before the server stops.
  core::Task<void> stop();

  /// A contact that is good enough to call a member that has published its addresses.
  std::optional<kademlia::Contact> contact(const core::NodeId& member) const;
  /// Makes the next call to `member` use this connection, which the member has opened.
  void use_connection(const core::NodeId& member, rpc::Socket socket);
  /// For a join token: this node's addresses, then its relays.
  std::vector<std::string> token_addresses() const;
  /// What this node knows of its own addresses now.
  AddressRecord own_record() const;
  /// The IPv4 addresses of the cluster's domain. They are tried for a member whose own addresses fail.
  void set_domain_addresses(std::vector<std::string> hosts);
  /// Join tokens carry this name, which outlasts a change of address. Empty: none.
  void set_domain_name(std::string name);
  /// Whether this node is behind NAT and has no relay, because no member is reachable.
  bool cut_off() const;
  /// Fills in `connectivity`, and the paths of the members.
  void describe(core::NetworkSnapshot& snapshot) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace kadenza::distributed::connectivity
