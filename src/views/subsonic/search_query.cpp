// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/subsonic/search_query.hpp"

#include <algorithm>
#include <cctype>
#include <optional>
#include <utility>

#include "core/identity.hpp"
#include "core/text.hpp"

namespace kadenza::views::subsonic {
namespace {

/// Symfonium quotes the query and DSub appends '*'. The last word is a prefix anyway.
std::string bare_query(std::string_view query) {
  constexpr std::string_view kDecoration = "\"* ";
  return std::string(core::trimmed(query, kDecoration));
}

/// None unless the whole text consists of fields. Quotes inside a value are not escaped.
std::optional<SearchQuery> parse_fields(std::string_view text) {
  constexpr std::string_view kOpening = ":\"";
  constexpr std::string_view kJoint = "\" AND ";
  SearchQuery query;
  while (true) {
    const auto colon = text.find(kOpening);
    const auto name = text.substr(0, colon);
    std::string* field = nullptr;
    if (name == "artist") field = &query.artist;
    if (name == "album") field = &query.album;
    if (name == "title") field = &query.title;
    if (field == nullptr || colon == std::string_view::npos) return std::nullopt;
    text.remove_prefix(colon + kOpening.size());
    const auto end = text.find(kJoint);
    *field = bare_query(text.substr(0, end));
    if (end == std::string_view::npos) break;
    text.remove_prefix(end + kJoint.size());
  }
  query.words = bare_query(query.artist + ' ' + query.album + ' ' + query.title);
  return query;
}

std::string without_punctuation(std::string_view text) {
  auto plain = core::normalise(text);
  std::erase_if(plain, [](unsigned char c) { return c < 0x80 && std::isalnum(c) == 0; });
  return plain;
}

int field_score(std::string_view value, std::string_view wanted) {
  if (wanted.empty()) return 1;
  const auto whole = without_punctuation(value);
  const auto part = without_punctuation(wanted);
  if (whole == part) return 2;
  return whole.contains(part) ? 1 : 0;
}

}  // namespace

SearchQuery SearchQuery::parse(std::string_view text) {
  if (auto fields = parse_fields(text)) return std::move(*fields);
  SearchQuery query;
  query.words = bare_query(text);
  return query;
}

int SearchQuery::score(const core::Tags& tags) const {
  return std::max(field_score(tags.artist, artist), field_score(tags.listed_artist(), artist)) *
         field_score(tags.album, album) * field_score(tags.title, title);
}

}  // namespace kadenza::views::subsonic
