// SPDX-License-Identifier: AGPL-3.0-or-later
// A query, then after a zero byte a song's lyrics: every position that is found lies within its text.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/check.hpp"
#include "core/text.hpp"
#include "fuzz/parts.hpp"
#include "services/search/decades.hpp"
#include "services/search/lyrics/passage.hpp"
#include "services/search/query_plan.hpp"
#include "services/search/shard_index.hpp"

using namespace kadenza;
using namespace kadenza::services::search;

namespace {

void check_decades(std::string_view typed) {
  auto tokens = tokenize(typed);
  std::erase_if(tokens, [](const Token& token) { return token.joined; });
  const auto plain = with_plain_decades(tokens);
  if (!plain) return;
  KADENZA_CHECK(!plain->empty() && plain->size() <= tokens.size());
  for (const Token& token : *plain) KADENZA_CHECK(token.begin < token.end && token.end <= typed.size());
}

void check_plans(std::string_view typed) {
  static const auto words = Vocabulary().snapshot();
  for (unsigned pass = 0; pass < kPasses; ++pass) {
    const QueryPlan plan(typed, pass, words);
    for (const Tier& tier : kTiers) {
      for (const Query& query : plan.queries(tier)) {
        KADENZA_CHECK(query.words.size() <= kQueryWordsMax);
        for (const auto& run : query.dropped) KADENZA_CHECK(!run.empty() && typed.contains(run));
      }
    }
  }
}

void check_highlights(std::string_view line, const std::vector<Token>& sought) {
  std::size_t end = 0;
  for (const auto& mark : line_highlights(line, sought)) {
    KADENZA_CHECK(mark.offset >= end && mark.length > 0);
    end = std::size_t{mark.offset} + mark.length;
  }
  KADENZA_CHECK(end <= line.size());
}

void check_lyrics(std::string_view typed, std::string_view lyrics) {
  const auto sought = sought_words(typed);
  const auto text = searched_lyrics(lyrics);
  KADENZA_CHECK(sought.size() <= kSungWordsMax && text.size() <= kSearchedLyricsBytesMax);
  const auto line = best_line(text, sought);
  KADENZA_CHECK(line.size() <= kLyricsLineBytesMax && !line.contains('\n'));
  check_highlights(line, sought);
  check_highlights(lyrics.substr(0, kLyricsLineBytesMax), sought);  // another node may send any line
  // Lyrics are found by their own words. Only a line of invalid UTF-8 can be cut to nothing.
  const auto own = sought_words(text);
  if (core::is_ascii(text)) KADENZA_CHECK(best_line(text, own).empty() == own.empty());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto [query, lyrics] = testing::split_input<2>(data, size);
  const auto typed = std::string_view(query).substr(0, core::kQueryBytesMax);
  check_decades(typed);
  check_plans(typed);
  check_lyrics(typed, lyrics);
  return 0;
}
