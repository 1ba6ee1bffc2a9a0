// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/song.hpp"

/// The fields that a smart playlist can test and sort by (docs/reference/smart-playlist-rules.md): the tags
/// of core/tag_fields.hpp, audio properties, album totals and the owner's listening data. Fields are
/// immutable and live as long as the program, so their addresses identify them. Thread-safe.
namespace kadenza::rules::smart {

/// Dates and flags are read as numbers: milliseconds since 1970, and 0 or 1. NaN means "never" or "not
/// given", and fails every comparison.
struct Field {
  enum class Type : std::uint8_t { kText, kNumber, kDate, kFlag };
  enum class Source : std::uint8_t {
    kSong,         ///< `texts` or `number` of the song
    kAlbumSum,     ///< the sum of `number` over the songs of its album
    kAlbumLowest,  ///< the minimum of `number` over the songs of its album
    kAddedByOwner,
    kSongAnnotation,  ///< `part` of what the playlist's owner has done with the song
    kAlbumAnnotation,
    kArtistAnnotation,
  };
  enum class Part : std::uint8_t { kLoved, kDateLoved, kRating, kPlayCount, kLastPlayed };
  using Texts = std::vector<std::string>;
  using TextsOf = std::function<Texts(const core::Song&)>;
  using NumberOf = std::function<double(const core::Song&)>;

  std::string_view name;  ///< Navidrome's, in lower case. Stored: never rename one.
  Type type = Type::kText;
  Source source = Source::kSong;
  TextsOf texts = nullptr;
  NumberOf number = nullptr;
  Part part = Part::kLoved;

  bool is_annotation() const { return source >= Source::kSongAnnotation; }
};

/// Null for an unknown name. `name` is in lower case.
const Field* find_field(std::string_view name);

/// "1987", "1987-05" or "1987-05-03" as the start of that day in UTC; NaN for any other text.
double date_value(std::string_view text);

}  // namespace kadenza::rules::smart
