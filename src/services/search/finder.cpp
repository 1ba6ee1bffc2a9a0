// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/search/finder.hpp"

#include <algorithm>
#include <utility>

namespace kadenza::services::search {
namespace {

/// Of any tier but the first.
std::pair<MatchKind, std::size_t> match_and_field(Tier tier) {
  const auto number = static_cast<unsigned>(tier) - 1;
  return {static_cast<MatchKind>(number / 3), number % 3};
}

}  // namespace

std::vector<Found> Finder::find(RowKind kind, std::size_t limit, Tier from,
                                std::optional<catalogue::Position> at) {
  std::vector<Found> found;
  // A row belongs to the best of its tiers only. On a first page all rows of better tiers are among those
  // found, and the index need not be asked for them again.
  const bool first_page = from == Tier::kWholeTitle && !at;
  for (auto number = static_cast<unsigned>(from); number < kTiers && found.size() < limit; ++number) {
    const auto here = static_cast<Tier>(number);
    auto stream = tier(kind, here);
    if (!first_page)
      stream = without(std::move(stream), [this, kind, here] { return better_than(kind, here); });
    if (!stream) continue;
    const bool resume = at && here == from;
    std::uint64_t document = resume ? document_id(kind, *at) : 0;
    while (found.size() < limit && (document = stream->seek(document)) != Stream::kEnd) {
      const auto position = position_of(kind, static_cast<Xapian::docid>(document++));
      if (std::ranges::find(found, position, &Found::position) == found.end())
        found.push_back({here, position});
    }
  }
  return found;
}

StreamPtr Finder::whole(RowKind kind) {
  return lists_.open(whole_term(kind, query_.whole));
}

StreamPtr Finder::tier(RowKind kind, Tier tier) {
  if (tier == Tier::kWholeTitle) return whole(kind);
  const auto [match, field] = match_and_field(tier);
  return field < fields_of(kind) && may_match(match) ? matches(kind, match, field) : nullptr;
}

StreamPtr Finder::better_than(RowKind kind, Tier tier) {
  if (tier == Tier::kWholeTitle) return nullptr;
  const auto [match, field] = match_and_field(tier);
  // In each kind of match, more fields find more.
  std::vector<StreamPtr> better;
  better.push_back(whole(kind));
  if (field > 0) better.push_back(matches(kind, match, field - 1));
  if (match != MatchKind::kExact)
    better.push_back(
        matches(kind, static_cast<MatchKind>(static_cast<unsigned>(match) - 1), fields_of(kind) - 1));
  return any_of(std::move(better));
}

StreamPtr Finder::matches(RowKind kind, MatchKind match, std::size_t field) {
  std::vector<StreamPtr> words;
  for (std::size_t i = 0; i < query_.words.size(); ++i) {
    words.push_back(word(kind, i, match, field));
    if (!words.back()) return nullptr;
  }
  return all_of(std::move(words));
}

StreamPtr Finder::word(RowKind kind, std::size_t index, MatchKind match, std::size_t field) {
  const auto& sought = query_.words[index];
  const bool last = index + 1 == query_.words.size();
  const bool exact = match == MatchKind::kExact || sought.gram || (match == MatchKind::kPrefix && !last) ||
                     (!last && sought.edits == 0);
  std::vector<StreamPtr> streams;
  for (std::size_t in = 0; in <= field; ++in) {
    streams.push_back(exact ? lists_.open(word_term(kind, in, sought.text))
                            : lists_.open(rows_with(expansion(index, match), kind, in)));
  }
  return any_of(std::move(streams));
}

const UnitedLists& Finder::rows_with(const Expansion& words, RowKind kind, std::size_t field) {
  const auto list = list_bit(kind, field);
  const auto [at, is_new] = united_.try_emplace({&words, list});
  if (!is_new) return at->second;
  std::vector<std::string> terms;
  for (const auto& beginning : words.beginnings) terms.push_back(beginning_term(kind, field, beginning));
  for (const auto& word : words.words)
    if ((word.lists & list) != 0) terms.push_back(word_term(kind, field, word.text));
  return at->second = lists_.unite(terms);
}

const Expansion& Finder::expansion(std::size_t index, MatchKind match) {
  const auto& sought = query_.words[index];
  const bool last = index + 1 == query_.words.size();
  if (match == MatchKind::kPrefix || sought.edits == 0) {
    auto& begun = begun_[index];
    if (!begun) begun = words_.begun_by(sought.text);
    return *begun;
  }
  auto& similar = similar_[index];
  if (!similar)
    similar = last ? words_.begun_similar_to(sought.text, sought.edits)
                   : words_.similar_to(sought.text, sought.edits);
  return *similar;
}

bool Finder::may_match(MatchKind match) const {
  if (match == MatchKind::kPrefix) return !query_.words.back().gram;
  if (match == MatchKind::kFuzzy)
    return std::ranges::any_of(query_.words, [](const auto& word) { return word.edits > 0; });
  return true;
}

}  // namespace kadenza::services::search
