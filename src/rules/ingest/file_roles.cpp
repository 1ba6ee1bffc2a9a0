// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/file_roles.hpp"

#include <algorithm>
#include <array>
#include <string>

#include "core/text.hpp"
#include "rules/ingest/pattern.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::ingest {

FileRole role_of(std::string_view path) {
  const auto name = core::lower_ascii(name_of(path));
  if (name == kManifestName) return FileRole::kManifest;
  if (name.ends_with(".cue")) return FileRole::kCueSheet;
  if (name.ends_with(".lrc") || name.ends_with(".txt")) return FileRole::kLyrics;
  for (const std::string_view extension : {".jpg", ".jpeg", ".png", ".gif", ".bmp", ".webp"}) {
    if (name.ends_with(extension)) return FileRole::kPicture;
  }
  return FileRole::kAudio;
}

bool joins_parent(std::string_view name) {
  static const NamePattern name_pattern(
      u"(?:.*[^a-z])?(?:cd|dis[ck]o?|disque|lp|side|cara|lado)[ ._-]*(?:[0-9]+|[a-h])(?:[^a-z0-9].*)?|"
      u"art|artwork|covers?|scans?");
  return name_pattern.match(name).has_value();
}

std::string_view album_folder_of(std::string_view path) {
  const auto folder = folder_of(path);
  return joins_parent(name_of(folder)) ? folder_of(folder) : folder;
}

std::optional<NumberedFolder> numbered_folder(std::string_view name) {
  static const NamePattern keyword_pattern(
      u"(?:|.*?[^a-z])(?:vol(?:umen?)?|parte?|pt|teil|cd|dis[ck]o?|disque|media|medium|tape|cassette|vinyl|"
      u"record|dvd|sacd|set|act|book|chapter|libro|tomo|platte)(?:[ ._#-]*([0-9]{1,2})|[ "
      u"._-]+([a-z]{1,6}))(?:[^a-z0-9].*)?");
  static const NamePattern ordinal_pattern(u"(first|second|third|fourth|fifth) (?:dis[ck]|cd|set|part)");
  static constexpr std::array<std::string_view, 5> kOrdinals{"first", "second", "third", "fourth", "fifth"};
  static const NamePattern leading_pattern(u"(?:d(?=[0-9]+$))?([0-9]{1,2})(?:[ ._)-]+[^0-9 ._)-].*)?");
  static constexpr std::array<std::string_view, 30> kNumerals{
      "one", "two", "three", "four",   "five",  "six",  "seven", "eight", "nine",  "ten",
      "i",   "ii",  "iii",   "iv",     "v",     "vi",   "vii",   "viii",  "ix",    "x",
      "uno", "dos", "tres",  "cuatro", "cinco", "seis", "siete", "ocho",  "nueve", "diez"};
  if (const auto parts = keyword_pattern.match(name)) {
    if (!parts->front().empty())
      return NumberedFolder{static_cast<std::uint16_t>(std::stoi(parts->front())), true};
    const auto* numeral = std::ranges::find(kNumerals, core::lower_ascii(parts->back()));
    if (numeral != kNumerals.end())
      return NumberedFolder{static_cast<std::uint16_t>((numeral - kNumerals.begin()) % 10 + 1), true};
  }
  if (const auto parts = ordinal_pattern.match(name)) {
    const auto* ordinal = std::ranges::find(kOrdinals, core::lower_ascii(parts->front()));
    return NumberedFolder{static_cast<std::uint16_t>(ordinal - kOrdinals.begin() + 1), true};
  }
  const auto parts = leading_pattern.match(name);
  if (!parts) return std::nullopt;
  return NumberedFolder{static_cast<std::uint16_t>(std::stoi(parts->front())), false};
}

std::string_view group_folder_of(std::string_view path) {
  const auto folder = album_folder_of(path);
  return numbered_folder(name_of(folder)) ? folder_of(folder) : folder;
}

}  // namespace kadenza::rules::ingest
