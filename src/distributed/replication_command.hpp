// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <boost/asio/any_io_executor.hpp>

#include "distributed/cluster/document.hpp"
#include "distributed/cluster/exchange.hpp"
#include "distributed/control/control_server.hpp"
#include "distributed/member.hpp"

namespace kadenza::distributed {

/// The references outlive the server.
struct ReplicationCommandParts {
  Member& member;
  cluster::ClusterDocument& document;
  cluster::ClusterExchange& exchange;
  boost::asio::any_io_executor blocking;
};

/// Registers the control socket's `replication` request (docs/reference/control-socket.md), which shows or
/// changes the number of replicas and the write quorum.
void add_replication_command(control::ControlServer& control, ReplicationCommandParts parts);

}  // namespace kadenza::distributed
