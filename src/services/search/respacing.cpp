// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/search/respacing.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "services/search/query.hpp"
#include "services/search/synonyms.hpp"

namespace kadenza::services::search {
namespace {

using Presence = VocabularySnapshot::Presence;
using Pieces = std::vector<std::string_view>;

/// Shorter words and prefixes occur inside other words by chance.
constexpr std::size_t kDistinctLetters = 3;
constexpr std::size_t kSplitsPerWordMax = 3;
/// Partial splits of one word that are examined.
constexpr std::size_t kPartialSplitsMax = 64;

bool is_distinct(std::string_view piece) {
  return count_characters(piece) >= kDistinctLetters;
}

/// Ways to cut a word into known words, fewest pieces first. The final piece of the `last` word may be a
/// prefix.
std::vector<Pieces> splits_of(std::string_view word, bool last, const VocabularySnapshot& words) {
  const bool known = words.presence(word) >= (last ? Presence::kPrefix : Presence::kWord);
  const bool has_digits = std::ranges::any_of(word, is_digit);
  const auto is_word = [&](std::string_view piece, Presence presence) {
    if (std::ranges::all_of(piece, is_digit)) return true;
    if (has_digits) return presence == Presence::kWord || (piece.size() > 1 && !synonyms_of(piece).empty());
    return presence == Presence::kWord &&
           (known ? is_distinct(piece) : piece.size() > 1 || piece == "a" || piece == "i");
  };
  std::vector<Pieces> splits;
  std::vector<Pieces> queue{{word}};  // the final piece of each is still to be cut
  for (std::size_t next = 0; next < queue.size() && splits.size() < kSplitsPerWordMax; ++next) {
    const auto rest = queue[next].back();
    if (next > 0) {
      const auto presence = words.presence(rest);
      const bool unfinished = last && !known && presence == Presence::kPrefix && is_distinct(rest);
      if (unfinished || is_word(rest, presence)) splits.push_back(queue[next]);
      if (known || !splits.empty()) continue;
    }
    std::size_t cut = 0;
    for (next_character(rest, cut); cut < rest.size() && queue.size() < kPartialSplitsMax;
         next_character(rest, cut)) {
      const auto head = rest.substr(0, cut);
      const auto presence = words.presence(head);
      if (presence == Presence::kAbsent && !has_digits) break;
      if ((is_digit(head.back()) && is_digit(rest[cut])) || !is_word(head, presence)) continue;
      auto pieces = queue[next];
      pieces.back() = head;
      pieces.push_back(rest.substr(cut));
      queue.push_back(std::move(pieces));
    }
  }
  return splits;
}

/// Replaces the tokens [first, end).
struct SpacingEdit {
  std::size_t first, end;
  std::vector<std::string> words;
};

std::vector<SpacingEdit> spacing_edits(const std::vector<Token>& tokens, const VocabularySnapshot& words) {
  std::vector<SpacingEdit> edits;
  for (std::size_t i = 0; i < std::min(tokens.size(), kQueryWordsMax) && edits.size() < kRespacingsMax; ++i) {
    if (tokens[i].gram) continue;
    auto joined = tokens[i].text;
    for (auto j = i + 1; j < tokens.size() && !tokens[j].gram; ++j) {
      joined += tokens[j].text;
      const auto presence = words.presence(joined);
      if (presence == Presence::kAbsent) break;
      if (presence == Presence::kWord || (j + 1 == tokens.size() && is_distinct(tokens[j].text)))
        edits.push_back({i, j + 1, {joined}});
    }
    for (const auto& pieces : splits_of(tokens[i].text, i + 1 == tokens.size(), words))
      edits.push_back({i, i + 1, std::vector<std::string>(pieces.begin(), pieces.end())});
  }
  return edits;
}

}  // namespace

std::vector<std::vector<Token>> respacings(const std::vector<Token>& tokens,
                                           const VocabularySnapshot& words) {
  const auto edits = spacing_edits(tokens, words);
  if (edits.empty()) return {};
  // Edits combine from right to left, which keeps the indexes of the remaining ones valid.
  std::vector<std::vector<Token>> found{tokens};
  std::vector<std::size_t> unedited{tokens.size()};
  for (std::size_t base = 0; base < found.size(); ++base) {
    for (const auto& edit : edits) {
      if (edit.end > unedited[base] || found.size() > kRespacingsMax) continue;
      auto edited = found[base];
      auto at = edited.erase(edited.begin() + static_cast<std::ptrdiff_t>(edit.first),
                             edited.begin() + static_cast<std::ptrdiff_t>(edit.end));
      for (const auto& word : edit.words) at = edited.insert(at, Token{.text = word}) + 1;
      found.push_back(std::move(edited));
      unedited.push_back(edit.first);
    }
  }
  found.erase(found.begin());
  return found;
}

}  // namespace kadenza::services::search
