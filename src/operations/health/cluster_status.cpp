// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/health/cluster_status.hpp"

#include <boost/json/value.hpp>

#include "core/log.hpp"
#include "core/message_json.hpp"

namespace kadenza::operations {

std::vector<distributed::cluster::Warning> ClusterStatus::warnings() const {
  return member_warnings(*document_.view(), document_.self(), exchange_.monitor(), versions_.refused(),
                         distributed::rpc::kOldestPeerVersion);
}

boost::json::object ClusterStatus::describe() const {
  boost::json::array list;
  for (const auto& warning : warnings())
    list.push_back(
        core::with_message({{"code", warning.code}, {"node", warning.node.text()}}, warning.detail));
  return {{"feature_level", document_.view()->feature_level}, {"warnings", std::move(list)}};
}

core::Task<boost::json::array> ClusterStatus::unreached() {
  const auto members = co_await exchange_.unreached();
  boost::json::array list;
  for (const auto& member : members) {
    list.push_back(boost::json::object{{"id", member.id.text()}, {"name", member.record.name}});
  }
  co_return list;
}

void ClusterStatus::log_new_warnings() {
  const auto before = std::exchange(logged_, {});
  for (const auto& warning : warnings()) {
    if (warning.code == "pending_join") continue;  // it shows for a moment in every join
    logged_.emplace(warning.code, warning.node);
    if (!before.contains({warning.code, warning.node})) core::log::warn("{}", warning.detail);
  }
}

}  // namespace kadenza::operations
