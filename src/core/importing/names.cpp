// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/importing/names.hpp"

#include <algorithm>
#include <array>
#include <numeric>
#include <span>
#include <utility>

#include <unicode/normalizer2.h>
#include <unicode/uchar.h>

#include "core/identity.hpp"
#include "core/ingest/text.hpp"

namespace kadenza::core::importing {
namespace {

using Vocabulary = std::span<const std::string_view>;

// An addition is neutral if it has one marker, and otherwise only fillers and years.
constexpr std::array<std::string_view, 8> kTitleMarkers{
    "remaster", "remastered", "remasterizado", "remasterizada", "remasterise", "explicit", "bonus", "album"};
constexpr std::array<std::string_view, 9> kAlbumMarkers{
    "deluxe", "expanded", "edition", "reissue", "single", "ep", "special", "anniversary", "edicion"};
constexpr std::array<std::string_view, 8> kFillers{"version", "digital", "digitally", "track",
                                                   "tracks",  "super",   "limited",   "in"};
constexpr std::array<std::string_view, 3> kGuestWords{"feat", "ft", "featuring"};

enum VersionBit : std::uint8_t {
  kLiveBit = 1,
  kDemoBit = 2,
  kAcousticBit = 4,
  kRemixBit = 8,
  kNoVoiceBit = 16
};
constexpr std::array<std::pair<std::string_view, VersionBit>, 18> kVersionWords{{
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
  return std::ranges::find(words, word) != words.end();
}

bool is_neutral(std::string_view addition, Vocabulary more_markers) {
  const auto words = words_of(addition);
  if (words.size() > 1 && has_word(kGuestWords, words.front())) return true;
  const auto is_marker = [more_markers](const std::string& word) {
    return has_word(kTitleMarkers, word) || has_word(more_markers, word);
  };
  return std::ranges::any_of(words, is_marker) && std::ranges::all_of(words, [&](const std::string& word) {
           return is_marker(word) || has_word(kFillers, word) || (word.front() >= '0' && word.front() <= '9');
         });
}

std::string_view without_additions(std::string_view name, Vocabulary more_markers) {
  while (true) {
    name = ingest::trim(name);
    const bool bracketed = name.ends_with(')') || name.ends_with(']');
    const auto at = bracketed ? name.find_last_of("([") : name.rfind(" - ");
    if (at == 0 || at == std::string_view::npos || !is_neutral(name.substr(at), more_markers)) return name;
    name = name.substr(0, at);
  }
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
  auto wide = icu::UnicodeString::fromUTF8(normalise(text));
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
  return without_additions(album, kAlbumMarkers);
}

std::uint8_t versions_in(const Words& words) {
  unsigned versions = 0;
  for (const std::string& word : words) {
    for (const auto& [name, bit] : kVersionWords) {
      if (word == name) versions |= bit;
    }
  }
  return static_cast<std::uint8_t>(versions);
}

bool is_generic_title(const Words& title) {
  const auto is_generic = [](const std::string& word) { return has_word(kGenericTitleWords, word); };
  return std::ranges::any_of(title, is_generic) && std::ranges::all_of(title, [&](const std::string& word) {
           return is_generic(word) || word.find_first_not_of("0123456789ivx") == std::string::npos;
         });
}

std::string_view first_artist(std::string_view artists) {
  const auto lower = ingest::lower_ascii(artists);
  std::size_t end = artists.size();
  for (const std::string_view separator :
       {";", " feat. ", " feat ", " ft. ", " featuring ", " (feat", " • ", " / "})
    end = std::min(end, lower.find(separator));
  return artists.substr(0, end);
}

std::string artist_key(std::string_view artist) {
  auto words = words_of(artist);
  if (words.size() > 1 && words.front() == "the") words.erase(words.begin());
  if (words.size() > 1 && words.back() == "the") words.pop_back();
  if (words.size() > 1) std::erase(words, "and");
  return words.empty() ? normalise(artist) : joined(words);
}

}  // namespace kadenza::core::importing
