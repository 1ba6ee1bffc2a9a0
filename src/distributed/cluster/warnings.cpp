// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/warnings.hpp"

#include <utility>

#include <fmt/format.h>

namespace kadenza::distributed::cluster {

std::vector<Warning> member_warnings(const View& view, const core::NodeId& self, const PeerMonitor& monitor,
                                     const std::map<core::NodeId, std::string>& outdated,
                                     std::string_view oldest_version) {
  std::vector<Warning> warnings;
  if (view.removed.contains(self)) {
    warnings.push_back(
        {"removed", self,
         core::message(
             "own_node_removed",
             "This node was removed from the cluster. To join again with its songs, run “kadenza "
             "cluster invite” on a member and restart this node with --join TOKEN (with the package, "
             "“sudo kadenza-setup --join TOKEN”). It may hold "
             "songs that no member has, so do that and drain it before you delete its data folder "
             "and its --audio folder. To continue on its own instead, run “kadenza cluster detach”.")});
    return warnings;
  }
  for (const Member& member : view.members) {
    const auto warn = [&](std::string_view code, core::Message detail) {
      warnings.push_back({code, member.id, std::move(detail)});
    };
    const std::string& name = member.record.name;
    const auto found = monitor.findings(member.id);
    if (found.skew) {
      warn("clock_skew", core::message("clock_skew",
                                       "The clock of {} differs from this node's by {} s. Synchronise both "
                                       "clocks, for example with NTP.",
                                       name, fmt::format("{:+}", found.skew->count())));
    }
    if (!found.twin.empty()) {
      warn("duplicate_node",
           core::message("node_identity_duplicated",
                         "The node {} is running twice from a copied data folder: at {} and at {}. Stop one "
                         "of them. A new node needs an empty folder and its own join token.",
                         name, found.location, found.twin));
    }
    if (const auto old = outdated.find(member.id); old != outdated.end()) {
      warn("old_release",
           core::message("member_release_outdated",
                         "{} runs Kadenza {}, and this node needs {} or later. Upgrade {}: it keeps its "
                         "data, and returns by itself.",
                         name, old->second, oldest_version, name));
    } else if (member.pending()) {
      warn("pending_join", core::message("member_join_incomplete",
                                         "{} has not finished joining and does not count towards the write "
                                         "quorum. Start it, or remove it with “kadenza cluster remove”.",
                                         name));
    }
  }
  return warnings;
}

}  // namespace kadenza::distributed::cluster
