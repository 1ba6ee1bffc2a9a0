// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "core/background.hpp"
#include "distributed/connectivity/address_book.hpp"
#include "distributed/connectivity/connectivity.hpp"
#include "distributed/connectivity/dial_back.hpp"
#include "distributed/connectivity/port_mapper.hpp"
#include "distributed/connectivity/relay_client.hpp"

namespace kadenza::distributed::connectivity {

/// Keeps this node's own address record up to date: watches the node's addresses and port mapping, tests its
/// reachability with DialBack, and publishes each change. Call it on the strand of `tasks` unless noted; all
/// parts outlive it.
class Presence {
 public:
  struct Parts {
    const Connectivity::Parts& node;
    core::Background& tasks;
    const AddressBook& book;
    Resolver& resolver;
    DialBack& dial_back;
    RelayClient& relay_client;
    PortMapper& port_mapper;
  };
  explicit Presence(Parts parts);

  void start();
  /// The current record, which may not be published yet. Any thread.
  AddressRecord record() const;

 private:
  void start_loop(core::Task<void> (Presence::*loop)());
  core::Task<void> sleep_for(core::Duration time) const;
  core::Task<void> follow_changes();
  core::Task<void> follow_addresses();
  core::Task<void> test_reachability();
  core::Task<void> map_port();
  core::Task<void> publish();
  std::vector<std::string> current_addresses() const;
  bool searching_router() const;
  void set_reachability(const DialBack::Outcome& outcome);
  void follow_relays();
  core::Task<void> rejoin_kademlia();

  const Parts parts_;
  const bool loopback_;  ///< the RPC port is open to this machine only
  AddressRecord record_;
  bool addresses_known_ = false;
  core::Instant test_at_{};
  core::Instant map_at_{};
  core::Instant no_relay_since_{};
  bool warned_ = false;
  mutable std::mutex mutex_;  ///< guards shown_
  AddressRecord shown_;
};

}  // namespace kadenza::distributed::connectivity
