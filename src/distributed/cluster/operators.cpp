// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/operators.hpp"

#include "distributed/cluster/account_entries.hpp"
#include "distributed/cluster/joined_accounts.hpp"

namespace kadenza::distributed::cluster {

std::string operator_key(const core::NodeId& node) {
  return "operator/" + node.text() + "/account";
}

const std::string* operator_of(const ClusterState& state, const core::NodeId& node) {
  const std::string* assigned = state.settings.find(operator_key(node));
  return assigned != nullptr ? assigned : state.settings.find(host_admin_key(node));
}

std::optional<std::string> operator_to_create(const ClusterState& state, const core::NodeId& node) {
  const std::string* key = state.settings.find(operator_key(node));
  if (key == nullptr || state.users.find(*key) != nullptr || state.users.was_removed(*key))
    return std::nullopt;
  // An account from a standalone node is listed under its name alone.
  const std::string* imported_id = state.settings.find(account_id_key(core::account_name_of(*key)));
  const std::string_view id = core::account_id_of(*key);
  if (id.empty() || (imported_id != nullptr && *imported_id == id)) return std::nullopt;
  return *key;
}

}  // namespace kadenza::distributed::cluster
