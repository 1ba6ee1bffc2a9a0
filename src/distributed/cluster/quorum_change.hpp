// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/error.hpp"
#include "distributed/cluster/document.hpp"

/// Changing R and W on a running cluster (docs/operations/replicas.md). Every storing member first confirms
/// that it has applied the change. Once all have, each runs repair and confirms again; then the change is
/// done.
namespace kadenza::distributed::cluster {

struct QuorumRequest {
  std::optional<std::uint32_t> replicas;
  std::optional<std::uint32_t> write_quorum;  ///< none: unchanged, but at most the new R
  bool confirmed = false;                     ///< lowering either is intended
};

/// The settings after the change, which carry those of `now` as the previous ones; `now` if nothing changes.
/// kInvalidArgument: they do not fit together.
core::Result<Settings> changed_settings(const Settings& now, const QuorumRequest& request);
bool is_lowered(const Settings& from, const Settings& to);

/// Errors as changed_settings(); kConflict for lowering without confirmation.
ClusterDocument::Write change_quorums(QuorumRequest request);
/// Ends the change, unless a later one has replaced it.
ClusterDocument::Write finish_quorum_change(std::string change);

/// The storing members that the change in progress waits for. They point into the view.
std::vector<const Member*> not_applied(const View& view);
std::vector<const Member*> not_repaired(const View& view);

}  // namespace kadenza::distributed::cluster
