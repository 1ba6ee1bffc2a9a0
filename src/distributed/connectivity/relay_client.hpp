// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "core/background.hpp"
#include "core/clock.hpp"
#include "core/ids.hpp"
#include "distributed/connectivity/address_book.hpp"
#include "distributed/connectivity/methods.hpp"
#include "distributed/rpc/peer_connections.hpp"
#include "distributed/rpc/rpc_server.hpp"

namespace kadenza::distributed::connectivity {

/// Keeps this node reachable through two relays. It long-polls them and opens a connection for each offer,
/// which announces a caller. Call it on the strand of `tasks` unless noted; all parts outlive it.
class RelayClient {
 public:
  struct Parts {
    core::Background& tasks;
    const AddressBook& book;
    rpc::PeerConnections& peers;
    rpc::RpcServer& server;
    const core::Clock& clock;
    std::function<void(const core::NodeId& relay)> on_connected;
  };
  struct Connected {
    core::NodeId relay;
    kademlia::Endpoint endpoint;
  };
  explicit RelayClient(Parts parts) : parts_(std::move(parts)) {}

  /// Replaces relays that failed, or disconnects from all if `wanted` is false. To be called about once a
  /// second.
  void update(bool wanted);
  /// Any thread.
  std::vector<Connected> connected() const;

 private:
  struct Candidate {
    core::Background::Handle session;
    core::Instant retry_at{};
    core::Duration back_off{};
  };

  /// The book's candidates, and its fallback relays while all of those fail.
  std::vector<core::NodeId> usable_relays();
  core::Task<void> run(core::NodeId relay);
  /// Ends when the relay is lost; false if it never answered.
  core::Task<bool> poll(core::NodeId relay);
  core::Task<void> accept(v1::RelayOffer offer, kademlia::Endpoint relay);
  void disconnected(const core::NodeId& relay);

  const Parts parts_;
  std::map<core::NodeId, Candidate> candidates_;
  mutable std::mutex mutex_;  ///< guards connected_
  std::vector<Connected> connected_;
};

}  // namespace kadenza::distributed::connectivity
