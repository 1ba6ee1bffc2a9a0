// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/fair_places.hpp"

#include <algorithm>
#include <map>

namespace kadenza::distributed::rpc {

bool FairPlaces::take(const Source& source, Holder holder, core::Instant now) {
  if (taken_.size() >= options_.places) {
    std::map<Source, std::size_t> counts;
    for (const auto& place : taken_) ++counts[place.source];
    // Of the source that has most, the one who came first.
    const auto victim =
        std::ranges::max_element(taken_, {}, [&](const Place& place) { return counts[place.source]; });
    if (victim == taken_.end()) return false;
    const bool has_many = counts[victim->source] > counts[source] + 1;
    if (!has_many && now - victim->since < options_.long_enough) return false;
    const auto loser = victim->holder;
    taken_.erase(victim);
    options_.displaced(loser);
  }
  taken_.push_back({source, holder, now});
  return true;
}

bool FairPlaces::leave(Holder holder) {
  return std::erase_if(taken_, [holder](const Place& place) { return place.holder == holder; }) > 0;
}

}  // namespace kadenza::distributed::rpc
