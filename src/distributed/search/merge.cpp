// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/search/merge.hpp"

#include <algorithm>
#include <functional>
#include <unordered_set>
#include <vector>

#include "core/planted_bugs.hpp"

namespace kadenza::distributed::search {

services::search::ShardHits merge_hits(std::span<const services::search::ShardHits> answers,
                                       std::size_t songs) {
  services::search::ShardHits merged;
  std::vector<services::search::Hit> all;
  for (const auto& answer : answers) {
    all.insert(all.end(), answer.songs.begin(), answer.songs.end());
    // Beyond the end of one node's page, the others' songs could overtake some that it has not sent.
    if (answer.next && (!merged.next || *answer.next < *merged.next)) merged.next = answer.next;
    if (&answer == &answers.front() || answer.searched[services::search::kNamesShard]) {
      merged.albums = answer.albums;
      merged.artists = answer.artists;
    }
  }
  std::ranges::sort(all, std::less<>());
  std::unordered_set<core::Digest> taken;
  for (const auto& hit : all) {
    if (merged.next && *merged.next < hit) break;
    if (!taken.insert(hit.id).second) continue;
    if (merged.songs.size() == songs) {
      merged.next = core::planted(core::PlantedBug::kCursorSkipsHits) ? all.back() : merged.songs.back();
      break;
    }
    merged.songs.push_back(hit);
  }
  return merged;
}

}  // namespace kadenza::distributed::search
