// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/tag_lists.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <taglib/id3v1genres.h>

#include "core/text.hpp"
#include "services/media/messages.hpp"

namespace kadenza::services::media {
namespace {

/// Calls `add` for each part of a text that holds several values.
template <class F>
void for_each_part(std::string_view text, F add) {
  constexpr std::array<std::string_view, 3> kSeparators{";", "|", " / "};
  while (!text.empty()) {
    auto end = text.size(), next = text.size();
    if (const auto nul = text.find('\0'); nul != std::string_view::npos) end = nul, next = nul + 1;
    for (const auto separator : kSeparators) {
      auto at = text.find(separator);
      // In legacy CJK encodings, '|' is also the second byte of a character.
      while (separator == "|" && at > 0 && at < end && static_cast<unsigned char>(text[at - 1]) >= 0x80)
        at = text.find(separator, at + 1);
      if (at < end) end = at, next = at + separator.size();
    }
    if (const auto part = core::trimmed(text.substr(0, end), core::kWhitespace); !part.empty()) add(part);
    text = text.substr(next);
  }
}

Texts parts_of(const Texts& values) {
  Texts parts;
  for (const auto& value : values) for_each_part(value, [&](auto part) { add_distinct(parts, part); });
  return parts;
}

bool has_open_parenthesis(std::string_view text) {
  return std::ranges::count(text, '(') > std::ranges::count(text, ')');
}

/// ID3v1's numbers, also in the forms "17", "(17)" and "(17)Rock" of ID3v2.
std::string genre_name(std::string_view genre) {
  auto number = genre;
  if (number.starts_with('(')) {
    const auto close = number.find(')');
    if (close == std::string_view::npos) return std::string(genre);
    if (close + 1 < number.size())
      return genre_name(core::trimmed(number.substr(close + 1), core::kWhitespace));
    number = number.substr(1, close - 1);
  }
  const bool numeric = !number.empty() && number.size() <= 3 &&
                       std::ranges::all_of(number, [](char c) { return c >= '0' && c <= '9'; });
  if (!numeric) return std::string(genre);
  const auto name = TagLib::ID3v1::genre(std::stoi(std::string(number)));
  return name.isEmpty() ? std::string(genre) : name.to8Bit(true);
}

/// The length of the compound genre with which `text` starts, or 0. They are those of Discogs, iTunes and
/// ID3v1.
std::size_t compound_genre_length(std::string_view text) {
  constexpr auto kCompounds =
      std::to_array<std::string_view>({"folk, world, & country", "folk, world & country", "hip-hop/rap",
                                       "hip hop/rap", "r&b/soul", "singer/songwriter", "pop/funk"});
  const auto start = core::lower_ascii(text.substr(0, kCompounds.front().size()));
  const auto* found = std::ranges::find_if(kCompounds, [&](auto name) { return start.starts_with(name); });
  return found == kCompounds.end() ? 0 : found->size();
}

/// A piece such as "& Country" or the "4" of "3/4" shows that the whole is one name.
Texts genre_pieces(std::string_view genre) {
  Texts pieces;
  for (auto rest = genre; !rest.empty() && pieces.size() < kListMax;) {
    const auto end = std::min(rest.find_first_of(",/", compound_genre_length(rest)), rest.size());
    const auto piece = core::trimmed(rest.substr(0, end), core::kWhitespace);
    if (piece.size() == 1 || piece.starts_with("& ") || piece.starts_with("and ") ||
        has_open_parenthesis(piece))
      return {std::string(genre)};
    add_distinct(pieces, piece);
    rest = core::trimmed(rest.substr(std::min(end + 1, rest.size())), core::kWhitespace);
  }
  return pieces;
}

/// ID3v2.3 joins values with '/'. `is_one_name` is asked about a piece together with those that follow it.
template <class F>
Texts split_at_slashes(std::string_view joined, F is_one_name) {
  // The work is quadratic. No real list is this long.
  constexpr std::size_t kSplitBytesMax = 16U << 10U;
  if (joined.size() > kSplitBytesMax) return {std::string(joined)};
  Texts names;
  while (!joined.empty() && names.size() < kListMax) {
    auto end = std::min(joined.find('/'), joined.size());
    while (end < joined.size()) {
      const auto longer = std::min(joined.find('/', end + 1), joined.size());
      if (!is_one_name(joined.substr(0, longer))) break;
      end = longer;
    }
    add_distinct(names, core::trimmed(joined.substr(0, end), core::kWhitespace));
    joined.remove_prefix(std::min(end + 1, joined.size()));
  }
  return names;
}

/// "N/A", "AC/DC" or "M/A/R/R/S": no piece has more than two letters.
bool is_abbreviation(std::string_view text) {
  std::size_t letters = 0;
  return std::ranges::all_of(text, [&letters](char c) {
    letters = c == '/' ? 0 : letters + 1;
    return letters <= 2;
  });
}

}  // namespace

void add_distinct(Texts& list, std::string_view value) {
  if (!value.empty() && list.size() < kListMax && !std::ranges::contains(list, value))
    list.emplace_back(value);
}

Texts split_values(const Texts& values) {
  Texts list;
  for (const auto& value : values) {
    auto parts = parts_of({value});
    if (std::ranges::any_of(parts, has_open_parenthesis)) parts = {value};
    for (const auto& part : parts) add_distinct(list, part);
  }
  return list;
}

Texts split_composers(std::string_view joined, std::string_view credit) {
  return split_at_slashes(joined, [credit](std::string_view name) {
    return credit.contains(name) || is_abbreviation(name) ||
           has_open_parenthesis(name.substr(0, name.rfind('/')));
  });
}

Texts split_genres(const Texts& values) {
  Texts genres;
  for (const auto& part : parts_of(values)) {
    for (const auto& piece : genre_pieces(part)) add_distinct(genres, genre_name(piece));
  }
  return genres;
}

// "&", "," and a bare "/" occur in the names of bands, so they separate nothing in a credit.
Texts split_artists(const Texts& credit, const Texts& names) {
  if (names.size() > 1) return names;
  const auto shown = fmt::format("{}", fmt::join(credit, "; "));
  Texts artists = parts_of(names);
  if (!names.empty() && shown.contains(names.front())) {
    if (artists.size() > 1) return credit.size() > 1 ? credit : Texts();
  } else if (artists.size() == 1) {
    artists =
        split_at_slashes(names.front(), [&shown](std::string_view name) { return shown.contains(name); });
  }
  if (artists.size() < 2) artists = parts_of(credit);
  const bool bar_in_name = shown.contains('|') && !shown.contains(" | ");
  if (bar_in_name) artists = credit;
  if (artists.size() < 2) artists.clear();
  return artists;
}

}  // namespace kadenza::services::media
