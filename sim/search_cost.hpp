// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string>

namespace kadenza::sim {

/// A calm cluster in which every node indexes only the shards placed on it. Random nodes search one after the
/// other for a page of 20 songs, and every song matches.
struct SearchCostOptions {
  std::uint64_t seed = 1;
  std::uint32_t nodes = 20;
  std::uint32_t songs = 1000;
  std::uint32_t searches = 50;
};

struct SearchCost {
  SearchCostOptions options;
  double shards_per_node = 0;
  // Means of one search. Bytes are requests and replies, without what the transport adds.
  double nodes_asked = 0;
  double messages = 0;
  double bytes = 0;
  double ms_p50 = 0;
  double ms_p99 = 0;
  std::uint32_t partial = 0;  ///< searches
};

SearchCost measure_search(const SearchCostOptions& options);

std::string as_json(const SearchCost& cost);
std::string as_text(const SearchCost& cost);

}  // namespace kadenza::sim
