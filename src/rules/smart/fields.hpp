// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/song.hpp"

/// What the rules of a smart playlist can test and sort by (docs/reference/smart-playlist-rules.md). Pure.
namespace kadenza::rules::smart {

/// Every field that is no text has a number: a date in milliseconds since 1970, a flag 0 or 1. NaN is
/// "never" or "not given", and compares with nothing.
struct Field {
  enum class Type : std::uint8_t { kText, kNumber, kDate, kFlag };
  enum class Source : std::uint8_t {
    kSong,         ///< `texts` or `number` of the song
    kAlbumSum,     ///< of `number` over the songs of its album
    kAlbumLowest,  ///< likewise
    kAddedByOwner,
    kSongAnnotation,  ///< `part` of what the playlist's owner has done with the song
    kAlbumAnnotation,
    kArtistAnnotation,
  };
  enum class Part : std::uint8_t { kLoved, kDateLoved, kRating, kPlayCount, kLastPlayed };
  using Texts = std::vector<std::string>;

  std::string_view name;  ///< Navidrome's, in lower case. Stored: never rename one.
  Type type = Type::kText;
  Source source = Source::kSong;
  Texts (*texts)(const core::Song&) = nullptr;
  double (*number)(const core::Song&) = nullptr;
  Part part = Part::kLoved;

  bool is_annotation() const { return source >= Source::kSongAnnotation; }
};

std::span<const Field> fields();
/// Null for an unknown name. `name` is in lower case.
const Field* find_field(std::string_view name);

/// "1987", "1987-05" or "1987-05-03" as the start of that day in UTC; NaN for any other text.
double date_value(std::string_view text);

}  // namespace kadenza::rules::smart
