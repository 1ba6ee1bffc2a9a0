// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/settle.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "distributed/cluster/exchange.hpp"
#include "distributed/member.hpp"

namespace kadenza::operations {

std::vector<WorkQueue> cluster_queues(distributed::Member& member,
                                      distributed::cluster::ClusterExchange& exchange) {
  const auto compare = [&member, &exchange]() -> core::Task<bool> {
    bool equal = true;
    for (const auto& neighbour : member.directory().neighbours()) {
      if (!co_await exchange.compare_with(neighbour) ||
          !co_await member.shared_catalogue().reconcile(neighbour))
        equal = false;
    }
    co_return equal;
  };
  const auto repair = [&member, request = member.request_repair()]() -> core::Task<bool> {
    // No round completes while a member is offline within its grace period.
    const bool waits =
        std::ranges::any_of(member.directory().nearby(), &distributed::placement::Candidate::silent);
    co_return waits ? member.repair_state().bytes_to_move == 0 : member.is_complete(request);
  };
  return {{"gossip", compare}, {"repair", repair}};
}

core::Task<core::Result<boost::json::value>> settle(std::vector<WorkQueue> queues, const core::Clock& clock,
                                                    core::Timers& timers) {
  const core::Deadline deadline = clock.now() + std::chrono::seconds(20);
  while (true) {
    boost::json::array busy;
    for (const WorkQueue& queue : queues) {
      if (!co_await queue.is_empty()) busy.emplace_back(queue.name);
    }
    if (busy.empty()) co_return boost::json::object{{"settled", true}};
    if (clock.now() >= deadline) co_return boost::json::object{{"settled", false}, {"busy", std::move(busy)}};
    co_await timers.sleep_until(clock.now() + std::chrono::milliseconds(100));
  }
}

}  // namespace kadenza::operations
