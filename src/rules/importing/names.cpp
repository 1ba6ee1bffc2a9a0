// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/names.hpp"

#include <algorithm>
#include <array>
#include <numeric>
#include <span>
#include <utility>

#include <unicode/normalizer2.h>
#include <unicode/uchar.h>

#include "core/identity.hpp"
#include "core/text.hpp"

namespace kadenza::rules::importing {
namespace {

using Vocabulary = std::span<const std::string_view>;

// An addition is neutral if it has one marker, and otherwise only fillers and years.
constexpr std::array<std::string_view, 8> kTitleMarkers{
    "remaster", "remastered", "remasterizado", "remasterizada", "remasterise", "explicit", "bonus", "album"};
constexpr std::array<std::string_view, 11> kAlbumMarkers{"extended", "soundtrack",  "deluxe", "expanded",
                                                         "edition",  "reissue",     "single", "ep",
                                                         "special",  "anniversary", "edicion"};
constexpr std::array<std::string_view, 11> kFillers{"original", "motion",    "picture", "version",
                                                    "digital",  "digitally", "track",   "tracks",
                                                    "super",    "limited",   "in"};
constexpr std::array<std::string_view, 3> kGuestWords{"feat", "ft", "featuring"};
constexpr std::array<std::string_view, 6> kScreenWords{"soundtrack", "picture", "film",
                                                       "movie",      "series",  "musical"};
// These make a guest's or a film's addition another recording.
constexpr std::array<std::string_view, 4> kOtherTakeWords{"reprise", "edit", "philharmonic", "symphony"};
constexpr std::array<std::string_view, 12> kVenueWords{"hall",    "arena",    "stadium",  "theatre",
                                                       "theater", "ballroom", "bowl",     "festival",
                                                       "prison",  "budokan",  "fillmore", "wembley"};
constexpr std::array<std::string_view, 4> kConcertWords{"stage", "onstage", "gira", "recital"};
constexpr std::array<std::string_view, 12> kMonthWords{"january",   "february", "march",    "april",
                                                       "may",       "june",     "july",     "august",
                                                       "september", "october",  "november", "december"};
constexpr std::array<std::string_view, 16> kCompilationWords{
    "best",       "greatest",  "hits",       "singles",  "essential",     "essentials",
    "collection", "anthology", "definitive", "ultimate", "retrospective", "soundtrack",
    "exitos",     "mejor",     "coleccion",  "antologia"};
// Next to these, "live" is the verb.
constexpr std::array<std::string_view, 10> kBeforeVerb{"to",   "long", "i",    "we",   "you",
                                                       "they", "let",  "will", "only", "wanna"};
constexpr std::array<std::string_view, 7> kAfterVerb{"through", "forever", "like", "your",
                                                     "my",      "it",      "life"};

enum VersionBit : std::uint8_t {
  kLiveBit = 1,
  kDemoBit = 2,
  kAcousticBit = 4,
  kRemixBit = 8,
  kNoVoiceBit = 16,
  kRemakeBit = 32,
  kDatedMixBit = 64
};
constexpr std::array<std::pair<std::string_view, VersionBit>, 27> kVersionWords{{
    {"concerts", kLiveBit},
    {"concierto", kLiveBit},
    {"bbc", kLiveBit},
    {"bootleg", kLiveBit},
    {"live", kLiveBit},
    {"alive", kLiveBit},
    {"unplugged", kLiveBit},
    {"concert", kLiveBit},
    {"vivo", kLiveBit},
    {"directo", kLiveBit},
    {"demo", kDemoBit},
    {"demos", kDemoBit},
    {"outtakes", kDemoBit},
    {"sessions", kDemoBit},
    {"session", kDemoBit},
    {"rerecorded", kRemakeBit},
    {"reimagined", kRemakeBit},
    {"symphonic", kRemakeBit},
    {"stripped", kAcousticBit},
    {"acoustic", kAcousticBit},
    {"acustico", kAcousticBit},
    {"remix", kRemixBit},
    {"remixes", kRemixBit},
    {"remixed", kRemixBit},
    {"instrumental", kNoVoiceBit},
    {"instrumentals", kNoVoiceBit},
    {"karaoke", kNoVoiceBit},
}};
constexpr std::array<std::string_view, 24> kGenericTitleWords{
    "intro",   "introduction", "outro",      "interlude", "skit",     "untitled", "track", "pista",
    "prelude", "overture",     "finale",     "allegro",   "andante",  "adagio",   "largo", "presto",
    "vivace",  "moderato",     "allegretto", "scherzo",   "menuetto", "rondo",    "molto", "aria"};

bool has_word(Vocabulary words, std::string_view word) {
  return std::ranges::contains(words, word);
}

bool has_any(Vocabulary wanted, const Words& words) {
  return std::ranges::find_first_of(words, wanted) != words.end();
}

bool is_digits(std::string_view word) {
  return word.find_first_not_of("0123456789") == std::string_view::npos;
}

bool is_year_word(std::string_view word) {
  return word.size() == 4 && is_digits(word);
}

/// "1977-05-08", "5/8/77", "May 8th, 1977"
bool has_full_date(const Words& words) {
  const auto is_date_part = [](std::string_view word) {
    return has_word(kMonthWords, word) || (word.size() <= 4 && is_digits(word.substr(0, 1)));
  };
  for (std::size_t i = 0; i + 3 <= words.size(); ++i) {
    const auto parts = std::span(words).subspan(i, 3);
    if (std::ranges::all_of(parts, is_date_part) && !is_year_word(parts[1]) && parts[2].size() > 1)
      return true;
  }
  return false;
}

/// "1962-1966"
bool has_year_range(const Words& words) {
  const auto are_years = [](const auto& from, const auto& to) {
    return is_year_word(from) && is_year_word(to);
  };
  return std::ranges::adjacent_find(words, are_years) != words.end();
}

bool is_neutral(std::string_view addition, Vocabulary more_markers) {
  const auto words = words_of(addition);
  if (words.size() > 1 && versions_in(addition) == 0 && !has_any(kOtherTakeWords, words)) {
    if (has_word(kGuestWords, words.front()) || words.front() == "with") {
      // A version may follow the names: "(feat. Ben - Club Mix)".
      const auto dash = addition.rfind(" - ");
      return dash == 0 || dash == std::string_view::npos || is_neutral(addition.substr(dash), more_markers);
    }
    if (joined(words) == "originalmix" || (!more_markers.empty() && words.back() == "edition")) return true;
    if (words.front() == "from")
      return addition.contains('"') || addition.contains("“") || has_any(kScreenWords, words);
  }
  const auto is_marker = [more_markers](const std::string& word) {
    return has_word(kTitleMarkers, word) || has_word(more_markers, word);
  };
  return std::ranges::any_of(words, is_marker) && std::ranges::all_of(words, [&](const std::string& word) {
           return is_marker(word) || has_word(kFillers, word) || (word.front() >= '0' && word.front() <= '9');
         });
}

std::string_view without_additions(std::string_view name, Vocabulary more_markers) {
  for (bool after_remaster = false;;) {
    name = core::trimmed(name, core::kWhitespace);
    const bool bracketed = name.ends_with(')') || name.ends_with(']');
    auto at = bracketed ? name.find_last_of("([") : name.rfind(" - ");
    for (const std::string_view guest : {" feat. ", " Feat. ", " ft. ", " Ft. "}) {
      if (at == std::string_view::npos) at = name.rfind(guest);
    }
    if (at == 0 || at == std::string_view::npos) return name;
    // A year by itself may name another recording, but not in "Lantern - 2009 - Remaster".
    const auto key = key_of(name.substr(at));
    if (!(after_remaster && is_year_word(key)) && !is_neutral(name.substr(at), more_markers)) return name;
    after_remaster = key.starts_with("remaster");
    name = name.substr(0, at);
  }
}

/// "Long Live the King", "Live Through This", "STAY.LIVE.NOW"
bool is_live_a_verb(std::string_view text, const Words& words, std::size_t at) {
  const std::string next = at + 1 < words.size() ? words[at + 1] : "";
  if (next == "at" || next == "in" || next == "from") return false;
  // Punctuation sets the label apart: "For You (Live)", "Live: My Way".
  const auto lower = core::lower_ascii(text);
  if (at > 0 && has_word(kBeforeVerb, words[at - 1]) && !next.empty() &&
      lower.contains(words[at - 1] + " live " + next))
    return true;
  if (at > 0 && words[at - 1] == "to" && lower.contains("to live")) return true;
  return (has_word(kAfterVerb, next) && lower.contains("live " + next)) ||
         (next >= "a" && lower.contains("live." + next));
}

/// "At Carnegie Hall", "World Tour". Not a date: the album may be guessed from a folder's name.
bool begins_concert_name(std::span<const std::string> words) {
  const auto is_venue = [](const std::string& word) { return has_word(kVenueWords, word); };
  if (words[0] == "at") return std::ranges::any_of(words, is_venue);
  return (words[0] == "world" || words[0] == "on") && words.size() > 1 && words[1] == "tour";
}

/// "Re-Recorded", "Ana's Version"
bool is_remake_label(std::string_view first, std::string_view second) {
  return (first == "re" && second.starts_with("record")) || (first == "s" && second == "version");
}

Words ascii_words(std::string_view text) {
  Words words(1);
  for (const char c : text) {
    if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9')) {
      words.back() += c;
    } else if (c >= 'A' && c <= 'Z') {
      words.back() += static_cast<char>(c - 'A' + 'a');
    } else if (!words.back().empty()) {
      words.emplace_back();
    }
  }
  return words;
}

Words unicode_words(std::string_view text, bool keep_accents) {
  UErrorCode status = U_ZERO_ERROR;
  auto wide = icu::UnicodeString::fromUTF8(core::normalise(text));
  if (!keep_accents) wide = icu::Normalizer2::getNFDInstance(status)->normalize(wide, status);
  Words words(1);
  for (std::int32_t at = 0; at < wide.length(); at = wide.moveIndex32(at, 1)) {
    const UChar32 c = wide.char32At(at);
    const bool accent = c >= 0x300 && c < 0x370;
    if (accent && !keep_accents) continue;
    if ((U_GET_GC_MASK(c) & (U_GC_L_MASK | U_GC_N_MASK | U_GC_M_MASK)) != 0) {
      icu::UnicodeString(c).toUTF8String(words.back());
    } else if (!words.back().empty()) {
      words.emplace_back();
    }
  }
  return words;
}

}  // namespace

Words words_of(std::string_view text, bool keep_accents) {
  const bool ascii = std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; });
  auto words = ascii ? ascii_words(text) : unicode_words(text, keep_accents);
  if (words.back().empty()) words.pop_back();
  return words;
}

std::string joined(const Words& words) {
  return std::accumulate(words.begin(), words.end(), std::string());
}

std::string key_of(std::string_view text) {
  return joined(words_of(text));
}

std::string_view plain_title(std::string_view title) {
  return without_additions(title, {});
}

std::string_view plain_album(std::string_view album) {
  album = without_additions(album, kAlbumMarkers);
  // Also without brackets or a dash: "Gravel EP", "Gravel: Deluxe Edition".
  const auto at = album.ends_with(" EP") ? album.rfind(' ') : album.rfind(": ");
  if (at == 0 || at == std::string_view::npos || !is_neutral(album.substr(at), kAlbumMarkers)) return album;
  return album.substr(0, at);
}

std::string_view base_title(std::string_view title) {
  title = plain_title(title);
  return core::trimmed(title.substr(0, std::min(title.find_first_of("([{<", 1), title.find(" - ", 1))),
                       core::kWhitespace);
}

std::uint8_t versions_in(std::string_view text) {
  const auto words = words_of(text);
  unsigned versions = 0;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i] == "live" && is_live_a_verb(text, words, i)) continue;
    if (begins_concert_name(std::span(words).subspan(i))) versions |= kLiveBit;
    if (i > 0 && is_remake_label(words[i - 1], words[i])) versions |= kRemakeBit;
    if (words[i] == "mix" && std::ranges::any_of(std::span(words).first(i), is_year_word))
      versions |= kDatedMixBit;
    for (const auto& [name, bit] : kVersionWords) {
      if (words[i] == name) versions |= bit;
    }
  }
  return static_cast<std::uint8_t>(versions);
}

AlbumKind album_kind(std::string_view album, std::string_view title) {
  const auto words = words_of(album);
  if (words.empty()) return AlbumKind::kOrdinary;
  if (has_any(kConcertWords, words) || has_full_date(words)) return AlbumKind::kConcert;
  if (key_of(base_title(plain_album(album))) == key_of(base_title(title))) return AlbumKind::kSingle;
  return has_any(kCompilationWords, words) || has_year_range(words) ? AlbumKind::kCompilation
                                                                    : AlbumKind::kOrdinary;
}

bool is_generic_title(const Words& title) {
  const auto is_generic = [](const std::string& word) { return has_word(kGenericTitleWords, word); };
  return std::ranges::any_of(title, is_generic) && std::ranges::all_of(title, [&](const std::string& word) {
           return is_generic(word) || word.find_first_not_of("0123456789ivx") == std::string::npos;
         });
}

std::string_view first_artist(std::string_view artists) {
  const auto lower = core::lower_ascii(artists);
  std::size_t end = artists.size();
  for (const std::string_view separator :
       {";", " feat. ", " feat ", " ft. ", " featuring ", " (feat", " • ", " / "})
    end = std::min(end, lower.find(separator));
  return artists.substr(0, end);
}

std::vector<std::string_view> credited_names(std::string_view artists) {
  constexpr std::size_t kNamesMax = 8;
  const auto lower = core::lower_ascii(artists);
  std::vector<std::string_view> names;
  for (std::size_t begin = 0; begin < artists.size() && names.size() < kNamesMax;) {
    std::size_t end = artists.size(), next = end;
    for (const std::string_view separator :
         {";", ",", "/", " & ", " + ", " • ", " and ", " y ", " x ", " with ", " vs. ", " vs ", " feat. ",
          " feat ", " ft. ", " ft ", " featuring ", " (feat. "}) {
      if (const auto at = lower.find(separator, begin); at < end) {
        end = at;
        next = at + separator.size();
      }
    }
    const auto name = core::trimmed(artists.substr(begin, end - begin), core::kWhitespace);
    if (!name.empty() && core::lower_ascii(name) != "the") names.push_back(name);
    begin = next;
  }
  return names;
}

std::vector<std::string_view> guests_in(std::string_view title) {
  const auto additions = core::trimmed(title, core::kWhitespace).substr(plain_title(title).size());
  const auto lower = core::lower_ascii(additions);
  for (const std::string_view marker :
       {"feat. ", "feat ", "ft. ", "featuring ", "(with ", "[with ", "- with "}) {
    const auto at = lower.find(marker);
    if (at == std::string::npos) continue;
    const auto names = additions.substr(at + marker.size());
    return credited_names(names.substr(0, std::min(names.find_first_of("()[]"), names.find(" - "))));
  }
  return {};
}

std::string artist_key(std::string_view artist) {
  auto words = words_of(artist);
  if (words.size() > 1 && words.front() == "the") words.erase(words.begin());
  if (words.size() > 1 && words.back() == "the") words.pop_back();
  if (words.size() > 1) std::erase(words, "and");
  return words.empty() ? core::normalise(artist) : joined(words);
}

}  // namespace kadenza::rules::importing
