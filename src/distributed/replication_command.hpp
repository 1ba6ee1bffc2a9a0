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

/// The control socket's request `replication` (docs/reference/control-socket.md): shows or changes R and W.
void add_replication_command(control::ControlServer& control, ReplicationCommandParts parts);

}  // namespace kadenza::distributed
