// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/kademlia_routing.hpp"

namespace kadenza::distributed {

core::Task<core::Result<std::vector<placement::Found>>> KademliaRouting::nearest(kademlia::Key key,
                                                                                 std::size_t count,
                                                                                 core::Deadline deadline) {
  const auto goal = kademlia::LookupGoal::nearest(static_cast<std::uint8_t>(count));
  const auto result = co_await driver_->lookup(key, goal, deadline);
  if (!result) co_return std::unexpected(result.error());
  co_return placement::found(*result);
}

core::Task<std::vector<kademlia::Contact>> KademliaRouting::table() {
  const auto seen = co_await driver_->snapshot();
  std::vector<kademlia::Contact> live;
  for (const auto& bucket : seen.buckets) {
    for (const auto& entry : bucket.contacts) {
      if (entry.state != rpc::NetworkSnapshot::ContactState::kDead) live.push_back(entry.contact);
    }
  }
  co_return live;
}

}  // namespace kadenza::distributed
