// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/folded_names.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <unicode/normalizer2.h>
#include <unicode/uchar.h>
#include <unicode/unistr.h>

#include "core/check.hpp"
#include "core/identity.hpp"

namespace kadenza::core {
namespace {

constexpr auto kVariantWords = std::to_array<std::string_view>(
    {"live",     "vivo",     "directo",  "mono",      "remix",     "remixes",      "remixed",
     "mix",      "edit",     "demo",     "acoustic",  "unplugged", "instrumental", "karaoke",
     "ep",       "single",   "reprise",  "alternate", "dub",       "extended",     "session",
     "cappella", "acapella", "japanese", "korean",    "chinese",   "spanish",      "english",
     "french",   "german",   "italian",  "taylors",   "clean",     "vocal"});
/// A note is dropped if it has one of these, and otherwise only fillers and numbers.
constexpr auto kEditionWords =
    std::to_array<std::string_view>({"remaster",      "remastered",  "remasters", "remasterizado",
                                     "remasterizada", "deluxe",      "edition",   "edicion",
                                     "expanded",      "anniversary", "bonus",     "reissue",
                                     "explicit",      "stereo",      "album",     "lp",
                                     "disc",          "disk",        "cd",        "import",
                                     "promo",         "mastered",    "issue",     "remasterise",
                                     "soundtrack",    "ost",         "booklet",   "exclusive",
                                     "flac"});
/// These count as such unless a year makes them the place of a concert.
constexpr auto kRegionWords = std::to_array<std::string_view>({"uk", "us", "u", "japan"});
/// A note without brackets begins with one of these, or with a number such as "20th".
constexpr auto kNoteOpenings =
    std::to_array<std::string_view>({"deluxe", "remaster", "remastered", "limited", "special", "expanded"});
constexpr auto kFillerWords = std::to_array<std::string_view>({"version",
                                                               "track",
                                                               "tracks",
                                                               "digital",
                                                               "digitally",
                                                               "special",
                                                               "especial",
                                                               "limited",
                                                               "collectors",
                                                               "super",
                                                               "legacy",
                                                               "standard",
                                                               "the",
                                                               "n",
                                                               "with",
                                                               "of",
                                                               "video",
                                                               "original",
                                                               "international",
                                                               "itunes",
                                                               "tour",
                                                               "platinum",
                                                               "release",
                                                               "japanese",
                                                               "re",
                                                               "s",
                                                               "k",
                                                               "motion",
                                                               "picture",
                                                               "from",
                                                               "amazon",
                                                               "mp3",
                                                               "+digital",
                                                               "+"});
constexpr auto kGuestWords = std::to_array<std::string_view>({"feat", "ft", "featuring"});
constexpr auto kPlaceholders = std::to_array<std::string_view>({"unknown",
                                                                "unknownalbum",
                                                                "unknownartist",
                                                                "unknowntitle",
                                                                "untitled",
                                                                "untitledalbum",
                                                                "notitle",
                                                                "noalbum",
                                                                "noartist",
                                                                "nonalbumtracks",
                                                                "none",
                                                                "album",
                                                                "artist",
                                                                "title",
                                                                "track",
                                                                "audiotrack",
                                                                "audiocd",
                                                                "pista",
                                                                "piste",
                                                                "titel",
                                                                "faixa",
                                                                "desconocido",
                                                                "albumdesconocido",
                                                                "artistadesconocido",
                                                                "interpretedesconocido",
                                                                "sintitulo",
                                                                "unbekanntesalbum",
                                                                "albuminconnu"});

bool is_among(std::string_view word, std::span<const std::string_view> words) {
  return std::ranges::contains(words, word);
}

bool is_ascii_digit(char c) {
  return c >= '0' && c <= '9';
}

/// Letters that Unicode does not decompose, and punctuation beyond ASCII. None: it stays.
std::optional<std::string_view> ascii_form(UChar32 c) {
  constexpr auto kForms = std::to_array<std::pair<char32_t, std::string_view>>({{U'ø', "o"},
                                                                                {U'ł', "l"},
                                                                                {U'đ', "d"},
                                                                                {U'ð', "d"},
                                                                                {U'þ', "th"},
                                                                                {U'æ', "ae"},
                                                                                {U'œ', "oe"},
                                                                                {U'ı', "i"},
                                                                                {U'♯', "#"},
                                                                                {U'®', ""}});
  for (const auto& [letter, form] : kForms) {
    if (letter == static_cast<char32_t>(c)) return form;
  }
  if (c < 0x80 || u_ispunct(c) == 0) return std::nullopt;
  return u_charType(c) == U_DASH_PUNCTUATION ? "-" : " ";
}

/// Marks on the letters of other scripts make other letters, such as "й" and "が".
std::string without_case_and_accents(std::string_view name) {
  if (std::ranges::all_of(name, [](unsigned char c) { return c < 0x80; })) return normalise(name);
  UErrorCode status = U_ZERO_ERROR;
  const auto* decomposer = icu::Normalizer2::getNFDInstance(status);
  KADENZA_CHECK(U_SUCCESS(status));
  const auto text =
      decomposer->normalize(icu::UnicodeString::fromUTF8(normalise(fold_apostrophes(name))), status);
  std::string plain;
  for (std::int32_t i = 0; i < text.length(); i = text.moveIndex32(i, 1)) {
    const UChar32 c = text.char32At(i);
    if (c >= 0x300 && c <= 0x36F && !plain.empty() && static_cast<unsigned char>(plain.back()) < 0x80)
      continue;
    // Greek capitals and most Russian texts are written without these.
    if (c == 0x301 || (c == 0x308 && plain.ends_with("е"))) continue;
    if (const auto form = ascii_form(c)) {
      plain += *form;
    } else {
      icu::UnicodeString(c).toUTF8String(plain);
    }
  }
  return plain;
}

std::vector<std::string> words_in(std::string_view plain) {
  constexpr std::string_view kSeparators = " !\"()*,-./:;<>?[\\]^_{|}~";
  std::vector<std::string> words(1);
  for (const char c : plain) {
    if (c == '&') {
      words.insert(words.end(), {"n", ""});
    } else if (kSeparators.contains(c) || (c == '#' && words.back().empty())) {
      words.emplace_back();
    } else if (c != '\'' && c != '`') {
      words.back() += c;
    }
  }
  std::erase(words, "");
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i] == "and" || (words[i] == "+" && i > 0 && i + 1 < words.size())) words[i] = "n";
    if (words[i] == "volume" || words[i] == "volumen") words[i] = "vol";
    if (words[i] == "pt") words[i] = "part";
  }
  return words;
}

std::string joined_words(std::span<const std::string> words, std::string_view name) {
  if (words.size() > 1 && words.front() == "the") words = words.subspan(1);
  if (words.size() > 1 && words.back() == "the") words = words.first(words.size() - 1);
  std::string folded;
  for (const std::string& word : words) {
    if (!folded.empty() && is_ascii_digit(folded.back()) && is_ascii_digit(word.front())) folded += ' ';
    folded += word;
  }
  return folded.empty() ? normalise(name) : folded;
}

bool is_edition_note(std::span<const std::string> words) {
  const auto is_edition = [](std::string_view word) {
    return is_among(word.substr(0, word.find_first_of("0123456789")), kEditionWords);
  };
  if (words.size() == 2 && words[0] == "original" && words[1] == "mix") return true;
  const auto is_region = [](std::string_view word) { return is_among(word, kRegionWords); };
  const bool has_number =
      std::ranges::any_of(words, [](const std::string& word) { return is_ascii_digit(word.front()); });
  return (std::ranges::any_of(words, is_edition) || (!has_number && std::ranges::any_of(words, is_region))) &&
         std::ranges::all_of(words, [&](const std::string& word) {
           return is_edition(word) || is_region(word) || is_among(word, kFillerWords) ||
                  is_ascii_digit(word.front());
         });
}

}  // namespace

std::vector<std::string> folded_words(std::string_view name) {
  return words_in(without_case_and_accents(name));
}

std::string fold_name(std::string_view name) {
  return joined_words(folded_words(name), name);
}

std::string fold_title(std::string_view title) {
  const std::string plain = without_case_and_accents(title);
  std::vector<std::string> kept;
  for (std::string_view rest = plain; !rest.empty();) {
    const auto end = std::min({rest.find_first_of("()[]{};", 1), rest.find(" - ", 1), rest.find(": ", 1),
                               rest.find(" / ", 1), rest.size()});
    auto words = words_in(rest.substr(0, end));
    const bool is_note = !kept.empty(), names_guest = is_note && rest.starts_with("(w/");
    rest.remove_prefix(end);
    if (names_guest || (is_note && is_edition_note(words))) continue;
    for (std::size_t i = is_note ? 0 : 1; i < words.size(); ++i) {
      const bool begins_note =
          is_among(words[i], kNoteOpenings) || (is_ascii_digit(words[i].front()) && words[i].ends_with("th"));
      const bool is_fort = i > 0 && (words[i - 1] == "at" || words[i - 1] == "in") && words[i] == "ft";
      if ((!is_fort && is_among(words[i], kGuestWords) && i + 1 < words.size()) ||
          (begins_note && is_edition_note(std::span(words).subspan(i))))
        words.resize(i);
    }
    std::ranges::move(words, std::back_inserter(kept));
  }
  return joined_words(kept, title);
}

std::uint32_t variant_marks(std::string_view text) {
  std::uint32_t marks = 0;
  std::string previous;
  for (const std::string& word : folded_words(text)) {
    if (std::exchange(previous, word) == "original") continue;  // "Original Mix"
    const auto* found = std::ranges::find(kVariantWords, std::string_view(word));
    if (found != kVariantWords.end())
      marks |= 1U << std::min(static_cast<unsigned>(found - kVariantWords.begin()), 31U);
  }
  return marks;
}

bool is_placeholder(std::string_view folded) {
  return folded.empty() || is_among(folded.substr(0, folded.find_first_of("0123456789")), kPlaceholders);
}

}  // namespace kadenza::core
