// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/health/member_probe.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <utility>

#include "distributed/peers/node_methods.hpp"
#include "distributed/repair/lanes.hpp"
#include "distributed/rpc/route.hpp"
#include "operations/cluster_access.hpp"

namespace kadenza::operations {
namespace {

constexpr std::chrono::seconds kDescribeTimeout{4};
constexpr std::chrono::seconds kTcpProbeTimeout{1};
constexpr std::size_t kPaddingBytes = 4000;  ///< more than one packet on any usual link

core::Task<void> probe_member(ClusterAccess& cluster, const core::Clock& clock, core::NodeId id,
                              MemberProbe& probe) {
  const core::Deadline deadline = clock.now() + kDescribeTimeout;
  const auto contact = co_await cluster.find_contact(id, deadline);
  if (!contact) co_return;
  v1::DescribeRequest request;
  const auto reply =
      co_await distributed::peers::call(cluster.peers(), *contact, std::move(request), deadline);
  if (reply) {
    probe.answered[id] = {reply->version(), reply->undelivered_documents()};
    v1::DescribeRequest large;
    large.set_padding(std::string(kPaddingBytes, '\0'));
    const auto passed = co_await distributed::peers::call(cluster.peers(), *contact, std::move(large),
                                                          clock.now() + kDescribeTimeout);
    if (!passed) probe.stalled[id] = core::message("large_request_unanswered", "only small requests arrive");
    co_return;
  }
  const auto endpoint = cluster.dialled_endpoint(id);
  if (!endpoint) co_return;
  const auto until = std::chrono::steady_clock::now() + kTcpProbeTimeout;
  const auto socket = co_await distributed::rpc::connect_to(*endpoint, until);
  // A TLS alert is an answer, so the path carries the handshake.
  if (socket && !reply.error().detail.contains(" alert ")) probe.stalled[id] = reply.error().detail;
}

}  // namespace

core::Task<MemberProbe> probe_members(ClusterAccess& cluster, const core::Clock& clock) {
  const auto view = cluster.document().view();
  MemberProbe probe;
  std::size_t next = 0;
  const std::function<core::Task<bool>()> probe_next = [&]() -> core::Task<bool> {
    if (next == view->members.size()) co_return false;
    const core::NodeId id = view->members[next++].id;
    if (id != cluster.document().self()) co_await probe_member(cluster, clock, id, probe);
    co_return true;
  };
  co_await distributed::repair::in_lanes(probe_next);
  co_return probe;
}

}  // namespace kadenza::operations
