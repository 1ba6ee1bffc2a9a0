// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"

namespace kadenza::distributed {
class Member;
namespace cluster {
class ClusterExchange;
}
}  // namespace kadenza::distributed

namespace kadenza::operations {

/// Background work of a node.
struct WorkQueue {
  std::string name;
  std::function<core::Task<bool>()> is_empty;
};

/// Requests a round of repair. The queues compare with the neighbours instead of waiting for the schedule.
/// The arguments outlive them.
std::vector<WorkQueue> cluster_queues(distributed::Member& member,
                                      distributed::cluster::ClusterExchange& exchange);

/// The control socket's `settle`: polls until every queue is empty in one pass, or for 20 s. A queue should
/// come before those that it feeds. `clock` and `timers` outlive the call.
core::Task<core::Result<boost::json::value>> settle(std::vector<WorkQueue> queues, const core::Clock& clock,
                                                    core::Timers& timers);

}  // namespace kadenza::operations
