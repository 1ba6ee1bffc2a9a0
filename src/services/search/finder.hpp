// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <tuple>
#include <vector>

#include <xapian.h>

#include "services/search/posting_lists.hpp"
#include "services/search/query_plan.hpp"
#include "services/search/scoring.hpp"
#include "services/search/shard_index.hpp"
#include "services/search/song_order.hpp"
#include "services/search/streams.hpp"
#include "services/search/terms.hpp"
#include "services/search/vocabulary.hpp"

namespace kadenza::services::search {

struct Found {
  const Tier* tier;  ///< in kTiers
  catalogue::Position position;
};

/// Finds the rows of one query, tier by tier and newest first. Lives as long as one search; the lists, the
/// plan and the words must outlive it.
class Finder {
 public:
  /// Candidates that one relaxed tier may reject for one kind of row, shared among its queries.
  static constexpr std::uint64_t kRelaxedRejectionsMax = 8192;

  Finder(PostingLists& lists, const QueryPlan& plan, const VocabularySnapshot& words)
      : lists_(lists), plan_(plan), words_(words) {}

  /// Up to `limit` albums or artists.
  std::vector<Found> find(RowKind kind, std::size_t limit);
  /// The first `limit` songs of the shards that follow `after`, whose score must be valid. Songs that have
  /// the same SongOrder::Key as `after` or as the last one are included besides.
  std::vector<Found> find_songs(const SongOrder& order, const ShardSet& shards, std::size_t limit,
                                const std::optional<Hit>& after);

 private:
  /// The rows that are good enough for the tier; some may belong to a better one.
  StreamPtr rows_in(RowKind kind, const Tier& tier);
  StreamPtr better_than(RowKind kind, const Tier& tier);
  /// False if better tiers have all the rows that the query would find in this one.
  bool adds_rows(RowKind kind, const Query& query, const Tier& tier);
  /// Rows in which all words are found.
  StreamPtr matches(RowKind kind, const Query& query, const Tier& tier);
  StreamPtr word(RowKind kind, const QueryWord& sought, MatchKind match, std::size_t field);
  const Expansion& expansion(std::string_view text, bool prefix, unsigned edits);
  /// The rows that have any of the words in the field.
  const UnitedLists& rows_with(const Expansion& words, RowKind kind, std::size_t field);

  PostingLists& lists_;
  const QueryPlan& plan_;
  const VocabularySnapshot& words_;
  std::map<std::tuple<std::string_view, bool, unsigned>, Expansion> expansions_;
  std::map<std::tuple<const Expansion*, RowKind, std::size_t>, UnitedLists> united_;
};

}  // namespace kadenza::services::search
