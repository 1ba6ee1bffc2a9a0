// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "core/clock.hpp"
#include "distributed/connectivity/address_book.hpp"
#include "distributed/connectivity/addresses.hpp"
#include "distributed/connectivity/relay.hpp"
#include "distributed/connectivity/relay_client.hpp"
#include "distributed/rpc/peer_connections.hpp"
#include "distributed/rpc/route.hpp"

namespace kadenza::distributed::connectivity {

/// Chooses the routes to a node by its id: its addresses, a connection that it opens on request, and its
/// relays. Thread-safe; all parts outlive it and the routes that it gives.
class Dialer {
 public:
  struct Parts {
    boost::asio::any_io_executor strand;  ///< of `relay` and `rendezvous`
    const AddressBook& book;
    Resolver& resolver;
    Rendezvous& rendezvous;
    Relay& relay;
    const RelayClient& relay_client;
    rpc::PeerConnections& peers;
    const core::Clock& clock;
  };
  explicit Dialer(Parts parts) : parts_(std::move(parts)) {}

  /// The contact's endpoint is one more address to try; it may be unspecified.
  std::vector<rpc::Route> routes(const kademlia::Contact& to) const;
  /// Grows when this node or `to` publishes a new address record, or the domain has new addresses.
  std::uint64_t routes_version(const core::NodeId& to) const;
  /// The other members that may relay to a node, starting with those that answered last time.
  std::vector<core::NodeId> relays_of(const core::NodeId& node, const AddressRecord& record) const;
  /// As Connectivity::set_domain_addresses().
  void set_domain_addresses(std::vector<std::string> hosts);

 private:
  using Opening = core::Task<core::Result<rpc::OpenLink>>;

  std::vector<std::string> addresses_of(const kademlia::Contact& to, const AddressRecord& record) const;
  std::vector<core::NodeId> detours_to(const core::NodeId& to, const AddressRecord& record) const;
  void add_relay_routes(std::vector<rpc::Route>& routes, const core::NodeId& to,
                        const AddressRecord& record) const;
  Opening open_address(std::string address, rpc::TimePoint deadline) const;
  /// Asks the node to connect to this one. The request goes directly if `relay` is this node, otherwise
  /// through that relay.
  Opening open_reversed(core::NodeId to, core::NodeId relay, rpc::TimePoint deadline) const;
  core::Task<core::Result<rpc::Socket>> call_back(core::NodeId to, core::NodeId relay,
                                                  rpc::TimePoint deadline) const;
  Opening open_relayed(core::NodeId to, core::NodeId relay, rpc::TimePoint deadline) const;
  core::Task<core::Result<v1::RelayOpenReply>> ask(core::NodeId relay, v1::RelayOpenRequest request,
                                                   rpc::TimePoint deadline) const;

  const Parts parts_;
  mutable std::mutex domain_mutex_;  ///< guards the two below
  std::vector<std::string> domain_hosts_;
  std::uint64_t domain_version_ = 0;
};

}  // namespace kadenza::distributed::connectivity
