// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "distributed/cluster/document.hpp"
#include "distributed/cluster/exchange.hpp"
#include "distributed/connectivity/connectivity.hpp"
#include "distributed/control/control_server.hpp"
#include "distributed/peers/handlers.hpp"
#include "services/accounts/account_keys.hpp"

namespace kadenza::operations {

class ClusterStatus;

/// The parts of a running member that the doctor, the domain and a join use. The composition root implements
/// it and owns the parts, which outlive their users. Thread-safe, except that handlers and commands are added
/// before the node starts to serve.
class ClusterAccess {
 public:
  virtual ~ClusterAccess() = default;

  virtual distributed::peers::Handlers& handlers() = 0;
  virtual distributed::peers::Peers& peers() = 0;
  virtual distributed::cluster::ClusterDocument& document() = 0;
  virtual distributed::cluster::ClusterExchange& exchange() = 0;
  virtual ClusterStatus& status() = 0;
  virtual distributed::control::ControlServer& control() = 0;
  virtual distributed::connectivity::Connectivity& connectivity() = 0;
  virtual std::shared_ptr<const services::accounts::AccountKeys> account_keys() const = 0;
  /// This node's name among the members.
  virtual const std::string& name() const = 0;

  /// Where a member has been verified to accept connections.
  virtual std::optional<distributed::kademlia::Endpoint> dialled_endpoint(
      const core::NodeId& member) const = 0;
  /// The contacts that this node knows. Until it serves other members, these are the seeds.
  virtual std::vector<distributed::kademlia::Contact> known_contacts() const = 0;
  /// Finds a member's contact, in memory or by a lookup.
  virtual core::Task<core::Result<distributed::kademlia::Contact>> find_contact(core::NodeId id,
                                                                                core::Deadline deadline) = 0;
};

}  // namespace kadenza::operations
