// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/health/cluster_status.hpp"

#include <boost/json/value.hpp>

#include "core/log.hpp"
#include "core/message_json.hpp"
#include "distributed/cluster/warnings.hpp"

namespace kadenza::operations {

boost::json::object ClusterStatus::describe() const {
  const auto view = document_.view();
  boost::json::array warnings;
  for (const auto& warning : member_warnings(*view, document_.self(), exchange_.monitor())) {
    warnings.push_back(
        core::with_message({{"code", warning.code}, {"node", warning.node.text()}}, warning.detail));
  }
  return {{"feature_level", view->feature_level}, {"warnings", std::move(warnings)}};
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
  const auto view = document_.view();
  for (const auto& warning : member_warnings(*view, document_.self(), exchange_.monitor())) {
    if (warning.code == "pending_join") continue;  // it shows for a moment in every join
    // After an upgrade, until this node has announced its level.
    if (warning.code == "old_release" && warning.node == document_.self()) continue;
    logged_.emplace(warning.code, warning.node);
    if (before.contains({warning.code, warning.node})) continue;
    if (warning.code == "old_release") {
      core::log::info("{}", warning.detail);  // ordinary during an upgrade
    } else {
      core::log::warn("{}", warning.detail);
    }
  }
}

}  // namespace kadenza::operations
