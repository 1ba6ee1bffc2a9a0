// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/search/finder.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace kadenza::services::search {

namespace {

bool is_found(const std::vector<Found>& found, catalogue::Position position) {
  return std::ranges::find(found, position, &Found::position) != found.end();
}

/// The songs with the greatest keys so far, in descending order: `wanted` of them, and any that tie.
struct NewestSongs {
  /// A song with a smaller key cannot be among them.
  SongOrder::Key least() const { return songs.size() < wanted ? 0 : songs[wanted - 1].first; }

  void add(SongOrder::Key key, catalogue::Position position) {
    const std::pair song(key, position);
    songs.insert(std::ranges::upper_bound(songs, song, std::greater<>()), song);
    while (songs.back().first < least()) songs.pop_back();
  }

  std::size_t wanted = 0;
  std::vector<std::pair<SongOrder::Key, catalogue::Position>> songs = {};
};

}  // namespace

// A row belongs to the best of its tiers only. On a first page all rows of better tiers are among those
// found, and the index need not be asked for them again.
std::vector<Found> Finder::find(RowKind kind, std::size_t limit) {
  std::vector<Found> found;
  for (const auto& here : kTiers) {
    if (found.size() == limit) break;
    const auto stream = rows_in(kind, here);
    if (!stream) continue;
    std::uint64_t document = 0;
    while (found.size() < limit && (document = stream->seek(document)) != Stream::kEnd) {
      const auto position = position_of(kind, static_cast<Xapian::docid>(document++));
      if (!is_found(found, position)) found.push_back({&here, position});
    }
  }
  return found;
}

std::vector<Found> Finder::find_songs(const SongOrder& order, const ShardSet& shards, std::size_t limit,
                                      const std::optional<Hit>& after) {
  const Tier* const first = after ? tier_in(after->score) : nullptr;
  std::vector<Found> found;
  for (const auto& here : kTiers) {
    if (found.size() >= limit) break;
    if (first != nullptr && here.rank > first->rank) continue;
    auto stream = rows_in(RowKind::kSong, here);
    if (after)
      stream = without(std::move(stream), [this, &here] { return better_than(RowKind::kSong, here); });
    if (!stream) continue;
    const auto from = &here == first
                          ? SongOrder::key_of(newest_in(after->score), core::SongId{after->id.bytes})
                          : UINT64_MAX;
    NewestSongs newest{.wanted = limit - found.size()};
    for (auto end = order.size(); (end = order.end_of(newest.least(), from, end)) > 0;) {
      const auto document = stream->seek(document_id(RowKind::kSong, order.position(end - 1)));
      if (document == Stream::kEnd) break;
      const auto position = position_of(RowKind::kSong, static_cast<Xapian::docid>(document));
      end = order.count_up_to(position, end);
      if (end == 0 || order.position(end - 1) != position) continue;  // removed since this commit
      const auto key = order.key(--end);
      if (key > from || key < newest.least() || !shards[SongOrder::shard_in(key)] ||
          is_found(found, position))
        continue;
      if (key == from) {
        ++newest.wanted;
        ++limit;
      }
      newest.add(key, position);
    }
    for (const auto& song : newest.songs) found.push_back({&here, song.second});
  }
  return found;
}

StreamPtr Finder::rows_in(RowKind kind, const Tier& tier) {
  std::vector<StreamPtr> streams;
  for (const auto& query : plan_.queries(tier)) {
    if (!adds_rows(kind, query, tier)) continue;
    if (auto stream = matches(kind, query, tier)) streams.push_back(std::move(stream));
  }
  return any_of(std::move(streams));
}

StreamPtr Finder::better_than(RowKind kind, const Tier& tier) {
  std::vector<StreamPtr> better;
  for (const auto* other = kTiers.data(); other != &tier; ++other) {
    // In each kind of match, more fields find more.
    const bool in_next = !other->relaxed() && static_cast<std::size_t>(other->scope) + 1 < fields_of(kind);
    if (!in_next || other + 1 == &tier) better.push_back(rows_in(kind, *other));
  }
  return any_of(std::move(better));
}

bool Finder::adds_rows(RowKind kind, const Query& query, const Tier& tier) {
  if (tier.rewrite != Rewrite::kNone || tier.scope == Scope::kWholeTitle) return true;
  if (tier.match == MatchKind::kPrefix && !query.words.back().prefix) return false;
  if (tier.match == MatchKind::kFuzzy &&
      std::ranges::none_of(query.words, [](const auto& sought) { return sought.edits > 0; }))
    return false;
  if (tier.scope != Scope::kExtra) return static_cast<std::size_t>(tier.scope) < fields_of(kind);
  for (const auto& sought : query.words) {
    if (!sought.synonyms.empty() || word(kind, sought, tier.match, extra_field(kind))) return true;
    // Expanding a misspelt word is expensive, so stop at the first word that no row has.
    bool present = tier.match != MatchKind::kFuzzy || &sought == &query.words.back();
    for (std::size_t field = 0; !present && field < fields_of(kind); ++field)
      present = word(kind, sought, tier.match, field) != nullptr;
    if (!present) break;
  }
  return false;
}

StreamPtr Finder::matches(RowKind kind, const Query& query, const Tier& tier) {
  if (tier.scope == Scope::kWholeTitle) return lists_.open(whole_term(kind, query.whole));
  const auto last_field = tier.scope == Scope::kExtra
                              ? extra_field(kind)
                              : std::min(static_cast<std::size_t>(tier.scope), fields_of(kind) - 1);
  std::vector<StreamPtr> words;
  for (const auto& sought : query.words) {
    std::vector<StreamPtr> streams;
    for (std::size_t field = 0; field <= last_field; ++field) {
      streams.push_back(word(kind, sought, tier.match, field));
      if (!tier.relaxed()) continue;
      for (const auto& synonym : sought.synonyms)
        streams.push_back(lists_.open(word_term(kind, field, synonym)));
    }
    words.push_back(any_of(std::move(streams)));
    if (!words.back()) return nullptr;
  }
  return all_of(std::move(words),
                tier.relaxed() ? kRelaxedRejectionsMax / plan_.queries(tier).size() : UINT64_MAX);
}

StreamPtr Finder::word(RowKind kind, const QueryWord& sought, MatchKind match, std::size_t field) {
  const bool prefix = match != MatchKind::kExact && sought.prefix &&
                      (field != extra_field(kind) || sought.text.size() >= kExtraPrefixBytesMin);
  const auto edits = match == MatchKind::kFuzzy ? sought.edits : 0;
  if (prefix || edits > 0) return lists_.open(rows_with(expansion(sought.text, prefix, edits), kind, field));
  // The vocabulary is in memory and spares most lookups of lists that do not exist.
  if (!is_gram(sought.text) && !sought.gram && !words_.has(sought.text, list_bit(kind, field)))
    return nullptr;
  return lists_.open(word_term(kind, field, sought.text));
}

const UnitedLists& Finder::rows_with(const Expansion& words, RowKind kind, std::size_t field) {
  const auto list = list_bit(kind, field);
  const auto [at, is_new] = united_.try_emplace({&words, kind, field});
  if (!is_new) return at->second;
  std::vector<std::string> terms;
  for (const auto& beginning : words.beginnings) terms.push_back(beginning_term(kind, field, beginning));
  for (const auto& word : words.words)
    if ((word.lists & list) != 0) terms.push_back(word_term(kind, field, word.text));
  return at->second = lists_.unite(terms);
}

const Expansion& Finder::expansion(std::string_view text, bool prefix, unsigned edits) {
  const auto [at, is_new] = expansions_.try_emplace({text, prefix, edits});
  if (!is_new) return at->second;
  if (edits == 0) return at->second = words_.begun_by(text);
  return at->second = prefix ? words_.begun_similar_to(text, edits) : words_.similar_to(text, edits);
}

}  // namespace kadenza::services::search
