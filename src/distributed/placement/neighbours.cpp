// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/placement/neighbours.hpp"

#include <algorithm>

#include "distributed/kademlia/distance.hpp"

namespace kadenza::distributed::placement {

std::vector<kademlia::Contact> choose_neighbours(const core::NodeId& self,
                                                 std::vector<kademlia::Contact> live) {
  const auto distance = [&self](const kademlia::Contact& other) {
    return kademlia::distance(self, other.id);
  };
  std::erase_if(live, [&self](const kademlia::Contact& other) { return other.id == self; });
  std::ranges::stable_sort(live, {}, distance);
  const auto repeated = std::ranges::unique(live, {}, &kademlia::Contact::id);
  live.erase(repeated.begin(), repeated.end());

  std::vector<kademlia::Contact> chosen;
  std::vector<kademlia::Contact> spare;
  int last_bucket = -1;
  for (const auto& other : live) {
    const int bucket = distance(other).leading_zeros();
    (bucket == last_bucket ? spare : chosen).push_back(other);
    last_bucket = bucket;
  }
  for (const auto& other : spare) {
    if (chosen.size() < kNeighboursMin) chosen.push_back(other);
  }
  return chosen;
}

}  // namespace kadenza::distributed::placement
