// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/clock.hpp"
#include "core/timers.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/connectivity/addresses.hpp"
#include "distributed/rpc/rpc_server.hpp"

namespace kadenza::distributed::enrolment {

/// The issuer's side of a reverse join: it dials the addresses of open invitations, and lets the RPC server
/// serve whoever waits there. Thread-safe; the parts outlive it.
class JoinDialer {
 public:
  struct Parts {
    const cluster::ClusterDocument& document;
    rpc::RpcServer& server;
    const core::Clock& clock;
    core::Timers& timers;
    boost::asio::any_io_executor blocking;
    std::function<core::Task<std::vector<std::string>>()> addresses;
  };

  explicit JoinDialer(Parts parts) : parts_(std::move(parts)), resolver_(parts_.blocking) {}

  /// Runs on a strand until it is cancelled.
  core::Task<void> run();
  /// Where a joiner last answered, among these addresses.
  std::optional<kademlia::Endpoint> reached(const std::vector<std::string>& addresses) const;

 private:
  core::Task<void> dial(std::string address);

  const Parts parts_;
  connectivity::Resolver resolver_;
  mutable std::mutex mutex_;                                         ///< guards the one below
  std::vector<std::pair<std::string, kademlia::Endpoint>> reached_;  ///< the latest first
};

}  // namespace kadenza::distributed::enrolment
