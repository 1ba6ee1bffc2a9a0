// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/ids.hpp"
#include "core/message.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/cluster/peer_monitor.hpp"

/// Derives warnings for the operator from the cluster document and the findings of PeerMonitor. It uses only
/// local state and calls no other node.
namespace kadenza::distributed::cluster {

/// Something about a member that its operator should fix.
struct Warning {
  std::string_view code;  ///< stable (docs/reference/control-socket.md); points to a literal
  core::NodeId node;
  core::Message detail;  ///< the cause and the remedy
};

/// A removed node gets only the warning about itself. `outdated`: the nodes that are refused, with their
/// versions.
std::vector<Warning> member_warnings(const View& view, const core::NodeId& self, const PeerMonitor& monitor,
                                     const std::map<core::NodeId, std::string>& outdated,
                                     std::string_view oldest_version);

}  // namespace kadenza::distributed::cluster
