// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/quorum_change.hpp"

#include <algorithm>
#include <utility>

namespace kadenza::distributed::cluster {
namespace {

std::vector<const Member*> members_behind(const View& view, std::string Member::*step) {
  std::vector<const Member*> behind;
  for (const Member& member : view.members) {
    if (view.settings.changing() && member.stores() && member.*step != view.quorum_change)
      behind.push_back(&member);
  }
  return behind;
}

}  // namespace

core::Result<Settings> changed_settings(const Settings& now, const QuorumRequest& request) {
  Settings next = now;
  next.replicas = request.replicas.value_or(now.replicas);
  next.write_quorum = request.write_quorum.value_or(std::min(now.write_quorum, next.replicas));
  KADENZA_TRY_VOID(next.check());
  if (next == now) return now;
  next.previous_replicas = now.replicas_in_use();
  next.previous_write_quorum =
      now.changing() ? std::min(now.write_quorum, now.previous_write_quorum) : now.write_quorum;
  return next;
}

bool is_lowered(const Settings& from, const Settings& to) {
  return to.replicas < from.replicas || to.write_quorum < from.write_quorum;
}

ClusterDocument::Write change_quorums(QuorumRequest request) {
  return [request](const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) -> core::Result<void> {
    const Settings current = now.agreed_settings();
    KADENZA_TRY(const Settings next, changed_settings(current, request));
    if (is_lowered(current, next) && !request.confirmed) {
      return core::fail(
          core::Errc::kConflict,
          core::message(
              "durability_reduction_unconfirmed",
              "Fewer replicas or a lower write quorum make data loss more likely. Confirm with --yes."));
    }
    // Written even if nothing seems to change, because this node may have missed a change.
    if (next != current || current.changing() || now.quorum_change().empty()) {
      delta.set_quorums(next, stamp);
      return {};
    }
    Settings repeated = current;
    repeated.previous_replicas = current.replicas;
    repeated.previous_write_quorum = current.write_quorum;
    delta.set_quorums(repeated, stamp);
    delta.supersede(now);  // the final stamp names the change
    delta.finish_quorum_change(delta.quorum_change(), stamp);
    return {};
  };
}

ClusterDocument::Write finish_quorum_change(std::string change) {
  return [change = std::move(change)](const ClusterState& now, crdt::Stamp stamp,
                                      ClusterState& delta) -> core::Result<void> {
    if (now.quorum_change() == change && now.agreed_settings().changing())
      delta.finish_quorum_change(change, stamp);
    return {};
  };
}

std::vector<const Member*> not_applied(const View& view) {
  return members_behind(view, &Member::applied_change);
}

std::vector<const Member*> not_repaired(const View& view) {
  return members_behind(view, &Member::repaired_change);
}

}  // namespace kadenza::distributed::cluster
