// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "distributed/connectivity/address_book.hpp"
#include "distributed/connectivity/addresses.hpp"
#include "distributed/connectivity/methods.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/rpc/peer_connections.hpp"
#include "distributed/rpc/rpc_server.hpp"

namespace kadenza::distributed::connectivity {

/// Finds out whether a node accepts connections: another member connects to its addresses and checks its id
/// by a TLS handshake. Thread-safe; all parts outlive it.
class DialBack {
 public:
  struct Parts {
    const AddressBook& book;
    Resolver& resolver;
    rpc::PeerConnections& peers;
    const rpc::RpcServer& server;
    std::shared_ptr<rpc::tls::TlsIdentity> identity;
    const core::Clock& clock;
  };
  struct Outcome {
    core::Reachability reachability = core::Reachability::kUnknown;  ///< unknown: no member answered
    std::optional<kademlia::Endpoint> verified;
    std::optional<kademlia::Endpoint> observed = {};  ///< as AddressRecord::observed
  };
  explicit DialBack(Parts parts) : parts_(std::move(parts)) {}

  /// Registers the RPC handler. Call it before the server starts.
  void serve(peers::Handlers& handlers);
  /// Asks up to three members to dial this node's addresses, and `port` at the address that they see.
  /// `on_failure` is called for each member that could not connect.
  core::Task<Outcome> test(std::vector<std::string> addresses, std::uint16_t port,
                           std::function<void()> on_failure);

 private:
  core::Task<core::Result<v1::DialBackReply>> answer(core::NodeId caller, v1::DialBackRequest request);
  std::optional<kademlia::Endpoint> observe(const core::NodeId& caller, std::uint32_t port) const;
  core::Task<std::vector<kademlia::Endpoint>> endpoints_to_try(core::NodeId caller,
                                                               const v1::DialBackRequest& request);
  core::Task<std::optional<kademlia::Endpoint>> dial(core::NodeId node,
                                                     std::vector<kademlia::Endpoint> endpoints);

  const Parts parts_;
  const std::shared_ptr<std::atomic<int>> races_ = std::make_shared<std::atomic<int>>(0);  ///< under way
};

}  // namespace kadenza::distributed::connectivity
