// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include "core/background.hpp"
#include "core/clock.hpp"
#include "distributed/connectivity/dialer.hpp"
#include "distributed/connectivity/methods.hpp"
#include "distributed/rpc/kademlia_driver.hpp"

namespace kadenza::distributed::connectivity {

/// Carries Kademlia requests as RPCs where UDP fails. A request for a node behind NAT is forwarded by one of
/// its relays, so that routing opens no connections between such nodes. Thread-safe; all parts outlive it.
class KademliaTunnel final : public rpc::KademliaDriver::Tunnel {
 public:
  struct Parts {
    core::Background& tasks;
    const AddressBook& book;
    const Dialer& dialer;
    const Relay& relay;
    rpc::PeerConnections& peers;
    rpc::KademliaDriver& kademlia;
    const core::Clock& clock;
  };
  explicit KademliaTunnel(Parts parts) : parts_(parts) {}

  /// Registers the RPC handler. Call it before the server starts.
  void serve(peers::Handlers& handlers);

  Known known(const core::NodeId& node) const override;
  void send(const kademlia::Contact& to, std::string request, Done done) override;

 private:
  core::Task<core::Result<std::string>> deliver(kademlia::Contact to, std::string message);
  core::Task<core::Result<v1::KademliaReply>> answer(core::Deadline deadline, v1::KademliaRequest request);

  const Parts parts_;
};

}  // namespace kadenza::distributed::connectivity
