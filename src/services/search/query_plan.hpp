// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "services/search/query.hpp"
#include "services/search/tiers.hpp"
#include "services/search/vocabulary.hpp"

namespace kadenza::services::search {

/// The queries that one pass of a search looks up: the typed one and its rewrites. Immutable; keeps no
/// reference to its arguments.
class QueryPlan {
 public:
  QueryPlan() = default;
  QueryPlan(std::string_view typed, unsigned pass, const VocabularySnapshot& words);

  /// A row is in the tier if it matches any of these. Empty for tiers of other passes.
  std::span<const Query> queries(const Tier& tier) const {
    if (tier.pass != pass_) return {};
    return queries_[static_cast<std::size_t>(tier.rewrite)];
  }

 private:
  unsigned pass_ = 0;
  std::array<std::vector<Query>, kRewrites> queries_;
};

}  // namespace kadenza::services::search
