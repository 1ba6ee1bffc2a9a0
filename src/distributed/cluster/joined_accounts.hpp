// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "distributed/cluster/document.hpp"
#include "services/accounts/account_keys.hpp"

/// Carries the accounts of a library into the cluster that it joins (docs/design/decisions/accounts.md). Each
/// gets a new key there, so it never merges with an account of the same name. Pure.
namespace kadenza::distributed::cluster {

/// The users of `state` by core::Principal::key(), removed ones included, with their roles, valid sessions,
/// app passwords and secrets. The last two are in the clear. Every entry has `stamp`.
ClusterState portable_accounts(const ClusterState& state, const services::accounts::AccountKeys& keys,
                               crdt::Stamp stamp);

/// The key of an account after the join with this stamp. A key that it has returned maps to itself.
std::string joined_key(std::string_view key, crdt::Stamp join);

/// Adds `portable` under joined_key(), unless it has been added before. The account `admin` becomes the admin
/// of the host of `node`. The references outlive the write.
ClusterDocument::Write put_joined_accounts(const ClusterState& portable,
                                           const services::accounts::AccountKeys& keys, crdt::Stamp join,
                                           core::NodeId node, std::string admin);

/// In `settings`: the account as which the commands on this node's host act.
std::string host_admin_key(const core::NodeId& node);

}  // namespace kadenza::distributed::cluster
