// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/path_tags.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <vector>

#include "core/identity.hpp"
#include "core/text.hpp"

namespace kadenza::core {
namespace {

constexpr std::string_view kDash = " - ";

std::size_t count_digits(std::string_view text) {
  const auto end = text.find_first_not_of("0123456789");
  return std::min(end, text.size());
}

/// At most four digits.
std::uint16_t digits_value(std::string_view digits) {
  int value = 0;
  for (const char digit : digits) value = value * 10 + (digit - '0');
  return static_cast<std::uint16_t>(value);
}

bool is_one_of(std::string_view text, std::span<const std::string_view> words) {
  return std::ranges::find(words, std::string_view(normalise(text))) != words.end();
}

std::string_view first_word(std::string_view text) {
  return text.substr(0, text.find_first_of(" ,.-"));
}

/// 0 unless the whole text is a year.
std::uint16_t as_year(std::string_view text) {
  if (text.size() != 4 || count_digits(text) != 4 || text < "1900" || text > "2099") return 0;
  return digits_value(text);
}

/// "CD2", "Disc 2 of 3", "Disc 2 - Live", "Side B". Each side of a record counts as a disc.
std::optional<std::uint16_t> as_disc(std::string_view name) {
  const auto text = normalise(name);
  for (const std::string_view word :
       {"cd", "disc", "disk", "disco", "disque", "lp", "side", "cara", "lado"}) {
    if (!text.starts_with(word)) continue;
    const auto start = std::min(text.find_first_not_of(" ._-", word.size()), text.size());
    const auto rest = std::string_view(text).substr(start);
    if (start > word.size() && rest.size() == 1 && rest[0] >= 'a' && rest[0] <= 'h')
      return static_cast<std::uint16_t>(rest[0] - 'a' + 1);
    const auto digits = count_digits(rest);
    const auto behind = trimmed(rest.substr(digits));
    if (digits > 0 && digits <= 3 &&
        (behind.empty() || behind.find_first_of("-:([") == 0 || behind.starts_with("of ")))
      return digits_value(rest.substr(0, digits));
  }
  return std::nullopt;
}

/// What follows the dash in "Title - Live" is not a name of its own.
bool is_edition(std::string_view text) {
  constexpr auto kWords = std::to_array<std::string_view>(
      {"live", "deluxe", "remaster", "remastered", "remix", "expanded", "bonus", "vol", "volume", "part"});
  constexpr auto kPhrases = std::to_array<std::string_view>({"ep", "single", "en vivo", "en directo"});
  return is_one_of(first_word(text), kWords) || is_one_of(text, kPhrases) ||
         normalise(text).ends_with(" edition");
}

bool is_various(std::string_view artist) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"various artists", "various", "va", "varios artistas", "compilations"});
  return is_one_of(artist, kNames);
}

/// A folder that groups the albums of many artists.
bool is_category(std::string_view name) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"music",     "música",  "musica",     "albums", "downloads", "flac",  "mp3",  "blues",
       "classical", "country", "electronic", "folk",   "hip-hop",   "indie", "jazz", "latin",
       "metal",     "pop",     "punk",       "rap",    "reggae",    "rock",  "soul"});
  return name.size() <= 1 || as_year(name) > 0 || is_one_of(name, kNames);
}

/// The folders that may name artist and album, and the file's name without its ending.
std::vector<std::string> parts_of(std::string_view path, Tags& tags) {
  std::vector<std::string> parts;
  while (true) {
    const auto slash = path.find('/');
    const bool is_file = slash == std::string_view::npos;
    std::string part(trimmed(path.substr(0, is_file ? path.rfind('.') : slash)));
    if (part.find(' ') == std::string::npos) std::ranges::replace(part, '_', ' ');
    for (const std::string_view dash : {" – ", " — "}) {
      for (auto at = part.find(dash); at != std::string::npos; at = part.find(dash, at))
        part.replace(at, dash.size(), kDash);
    }
    if (is_file) {
      parts.emplace_back(trimmed(part));
      return parts;
    }
    if (const auto disc = as_disc(part)) {
      tags.disc = *disc;
    } else if (!trimmed(part).empty()) {
      tags.disc = 0;  // "disk1/Artist/Album" is a drive
      parts.emplace_back(trimmed(part));
    }
    path.remove_prefix(slash + 1);
  }
}

/// Takes "(2004)", "[FLAC]", "(Disc 2)" and "CD2" off the end of an album's folder name.
void take_album_suffixes(std::string_view& name, Tags& tags) {
  constexpr auto kRipWords = std::to_array<std::string_view>(
      {"flac", "mp3", "aac", "alac", "ape", "ogg", "wav", "web", "vinyl", "320", "320kbps", "v0", "24bit"});
  while (true) {
    const bool bracketed = name.ends_with(')') || name.ends_with(']');
    auto start = name.find_last_of(bracketed ? "([" : " ");
    if (start == 0 || start == std::string_view::npos) return;
    if (!bracketed && !as_disc(name.substr(start + 1))) start = name.rfind(' ', start - 1);
    if (start == std::string_view::npos) return;
    const auto suffix = name.substr(start + 1, name.size() - start - (bracketed ? 2 : 1));
    // Without brackets, "Italo Disco 2" and "The Blue LP 2" are titles.
    const auto text = normalise(suffix);
    if (!bracketed && !text.starts_with("cd") && !text.starts_with("disc ") && !text.starts_with("disk "))
      return;
    if (const auto disc = as_disc(suffix)) {
      tags.disc = *disc;
    } else if (as_year(suffix) > 0) {
      tags.year = as_year(suffix);
    } else if (!is_one_of(first_word(suffix), kRipWords)) {
      return;
    }
    name = name.substr(0, name.find_last_not_of(" -,", start - 1) + 1);
  }
}

/// "1998 - Album", "1998. Album", "[1998] Album"; not "1984", "2001 Nights" or "1962-1966".
bool take_leading_year(std::string_view& name, Tags& tags) {
  if (name.size() < 7) return false;
  const bool bracketed = (name[0] == '(' && name[5] == ')') || (name[0] == '[' && name[5] == ']');
  const auto year = as_year(name.substr(bracketed ? 1 : 0, 4));
  auto rest = trimmed(name.substr(bracketed ? 6 : 4));
  const bool marked = (rest.starts_with('-') || rest.starts_with('.')) && !rest.starts_with("..") &&
                      count_digits(rest.substr(1)) == 0;
  if (marked) rest = trimmed(rest.substr(1));
  if (year == 0 || rest.empty() || !(bracketed || marked)) return false;
  tags.year = year;
  name = rest;
  return true;
}

/// `parent` is empty if the album's folder is the first. "A - B" is either artist and album or an album with
/// a subtitle; the parent stays the artist unless something indicates otherwise.
void read_album_folder(std::string_view parent, std::string_view name, std::string_view file, Tags& tags) {
  take_album_suffixes(name, tags);
  const bool year_first = take_leading_year(name, tags);
  tags.artist = parent;
  if (const auto dash = name.find(kDash); dash != std::string_view::npos) {
    const auto left = trimmed(name.substr(0, dash));
    auto right = trimmed(name.substr(dash + kDash.size()));
    const auto in_file = [&](std::string_view artist) {
      return normalise(file).contains(normalise(artist) + " - ");
    };
    const bool dated =
        tags.year > 0 && !year_first && !is_edition(right) && !in_file(parent) && !is_various(parent);
    if (take_leading_year(right, tags) || normalise(left) == normalise(parent) || is_category(parent) ||
        in_file(left) || dated) {
      tags.artist = left;
      name = right;
    }
  }
  if (const auto dash = name.rfind(kDash); dash != std::string_view::npos && tags.year == 0) {
    tags.year = as_year(name.substr(dash + kDash.size()));
    if (tags.year > 0) name = trimmed(name.substr(0, dash));
  }
  if (!tags.artist.empty() || tags.year > 0) tags.album = name;
}

/// Takes a track's number off the name: "07 - Title", "7. Title", "07-Title", "1-07 Title", "B2 Title". Where
/// no album is known, a bare number may belong to the title: "99 Luftballons".
void take_track(std::string_view& name, Tags& tags) {
  const bool in_album = !tags.album.empty();
  auto rest = name;
  std::uint16_t disc = 0;
  const auto prefix = count_digits(rest);
  if (prefix > 0 && prefix <= 2 && rest.find_first_of(in_album ? "-." : "-") == prefix &&
      count_digits(rest.substr(prefix + 1)) == 2) {
    disc = digits_value(rest.substr(0, prefix));
    rest.remove_prefix(prefix + 1);
  } else if (in_album && rest.find_first_of("ABCDEFGHabcdefgh") == 0 &&
             normalise(first_word(rest)) != normalise(tags.artist)) {
    disc = static_cast<std::uint16_t>(rest[0] - (rest[0] < 'a' ? 'A' : 'a') + 1);
    rest.remove_prefix(1);
  }
  const auto digits = count_digits(rest);
  if (digits == 0 || digits > 3) return;
  const bool padded = rest[0] == '0' && digits > 1;
  const auto behind = trimmed(rest.substr(digits));
  const bool has_mark = behind.size() > 1 && behind.find_first_of("-._)") == 0 && !behind.starts_with("..");
  const bool spaced = rest.substr(digits).starts_with(' ');
  const bool marked = has_mark && (kBlanks.contains(behind[1]) ||
                                   (!spaced && (padded || (in_album && (digits > 1 || disc > 0) &&
                                                           count_digits(behind.substr(1)) == 0))));
  const bool bare = spaced && (padded || in_album);
  if (behind.empty() || !(marked || bare)) return;
  tags.track = digits_value(rest.substr(0, digits));
  if (disc > 0) tags.disc = disc;
  name = trimmed(marked ? behind.substr(1) : behind);
}

/// Takes "Artist - " off the name when that artist is known already.
void take_known(std::string_view& name, std::string_view known) {
  const auto dash = name.find(kDash);
  if (dash == std::string_view::npos || normalise(name.substr(0, dash)) != normalise(known)) return;
  name = trimmed(name.substr(dash + kDash.size()));
}

}  // namespace

Tags tags_from_path(std::string_view path) {
  Tags tags;
  const auto parts = parts_of(path, tags);
  std::string_view name = parts.back();
  const std::string_view parent = parts.size() > 2 ? parts[parts.size() - 3] : std::string_view();
  if (parts.size() > 1) read_album_folder(parent, parts[parts.size() - 2], name, tags);
  take_track(name, tags);
  const auto length = name.size();
  if (!tags.artist.empty()) {
    take_known(name, tags.artist);
    take_known(name, tags.album);
  }
  const bool various = is_various(tags.artist);
  if (various) tags.album_artist = "Various Artists";
  if (const auto dash = name.find(kDash); dash != std::string_view::npos) {
    const auto title = trimmed(name.substr(dash + kDash.size()));
    // A single folder such as "Party - Summer" is weaker evidence than "Artist - Title".
    const bool contradicted = parent.empty() && tags.year == 0 && name.size() == length && !is_edition(title);
    if (contradicted && !various) tags.album.clear();
    if (tags.artist.empty() || various || contradicted) {
      tags.artist = trimmed(name.substr(0, dash));
      name = title;
    }
  }
  if (tags.track == 0) take_track(name, tags);
  tags.title = name;
  return tags;
}

}  // namespace kadenza::core
