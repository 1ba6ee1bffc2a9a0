// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "core/ids.hpp"
#include "core/task.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/cluster/exchange.hpp"
#include "distributed/cluster/warnings.hpp"
#include "distributed/rpc/peer_versions.hpp"

namespace kadenza::operations {

/// Reports the cluster's state to the operator, in the log and on the control socket. Its arguments
/// must outlive it. Thread-safe, except that one strand calls log_new_warnings().
class ClusterStatus {
 public:
  ClusterStatus(const distributed::cluster::ClusterDocument& document,
                distributed::cluster::ClusterExchange& exchange,
                const distributed::rpc::PeerVersions& versions)
      : document_(document), exchange_(exchange), versions_(versions) {}

  std::vector<distributed::cluster::Warning> warnings() const;
  bool is_outdated(const core::NodeId& member) const {
    return versions_.admission(member) == distributed::rpc::Admission::kRefused;
  }

  /// Returns an object with the fields `feature_level` and `warnings`.
  boost::json::object describe() const;
  /// `[{id, name}]` of ClusterExchange::unreached().
  core::Task<boost::json::array> unreached();
  void log_new_warnings();

 private:
  const distributed::cluster::ClusterDocument& document_;
  distributed::cluster::ClusterExchange& exchange_;
  const distributed::rpc::PeerVersions& versions_;
  std::set<std::pair<std::string_view, core::NodeId>> logged_;
};

}  // namespace kadenza::operations
