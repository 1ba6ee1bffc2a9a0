// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>

#include "distributed/cluster/state.hpp"

/// The account of a node's operator, as which the commands on its host act. An invitation assigns it, or the
/// node brings it with its library (joined_accounts.hpp). Pure.
namespace kadenza::distributed::cluster {

/// In `settings`: the account that the node's invitation assigned. It outlasts the node's removal.
std::string operator_key(const core::NodeId& node);

/// Null for a node that has neither, whose commands act as `admin`.
const std::string* operator_of(const ClusterState& state, const core::NodeId& node);

/// The key of the assigned account, while the node has yet to create it.
std::optional<std::string> operator_to_create(const ClusterState& state, const core::NodeId& node);

}  // namespace kadenza::distributed::cluster
