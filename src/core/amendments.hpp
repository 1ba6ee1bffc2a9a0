// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/song.hpp"

/// What changes about a song after it was stored: a last-writer-wins map over its immutable record
/// (docs/corrections.md). Pure functions.
namespace kadenza::core {

/// Where a recording lies on its album; 0 = not given.
struct TrackPosition {
  std::uint16_t disc = 0, track = 0;

  static TrackPosition of(const Tags& tags) { return {tags.disc, tags.track}; }
  /// A number that one side lacks does not tell two tracks apart, except that no disc means the first.
  bool differs_from(const TrackPosition& other) const;

  friend auto operator<=>(const TrackPosition&, const TrackPosition&) = default;
};

struct Amendment {
  std::string field;        ///< of core/tag_fields.hpp, one of those below, or unknown to this version
  TrackPosition recording;  ///< as stored in the record that it was made for
  std::uint64_t stamp = 0;  ///< milliseconds since 1970; the parser version if it comes from a re-read
  std::string value;

  bool from_user() const { return stamp > UINT16_MAX; }

  friend auto operator<=>(const Amendment&, const Amendment&) = default;
};

inline constexpr std::string_view kCoverField = "cover";      ///< a digest as text; empty = none
inline constexpr std::string_view kLyricsField = "lyrics";    ///< likewise
inline constexpr std::string_view kStreamField = "stream";    ///< likewise, for generation 0
inline constexpr std::string_view kRemovedField = "removed";  ///< "1"; empty = restored
inline constexpr std::string_view kExpiredField = "expired";  ///< the stamp of the removal that has expired
inline constexpr std::string_view kParserField = "parser";  ///< its stamp is the version of the last re-read
inline constexpr std::string_view kPreviousAudioField =
    "previous_audio";  ///< "DIGEST SIZE" before a replacement

struct Overlay {
  Song record;                        ///< as stored; it has no overlay itself
  std::vector<Amendment> amendments;  ///< sorted, one for each field and recording

  friend bool operator==(const Overlay&, const Overlay&) = default;
};

/// The song as its replicas store it, without amendments.
const Song& as_stored(const Song& song);
std::span<const Amendment> amendments_of(const Song& song);
/// The amendment of this field that is in effect, or null.
const Amendment* find_amendment(const Song& song, std::string_view field);

/// The song with further amendments. Commutative, associative and idempotent. Amendments for another track
/// that once had this id are kept but have no effect.
Song amended(const Song& song, std::span<const Amendment> more);

/// An amendment that overrides all that `song` has, even if `now` is behind their stamps.
Amendment next_amendment(const Song& song, std::string_view field, std::string value, WallTime now);

/// Whether the files are equal, or differ in their tags alone.
bool have_same_audio(const Song& a, const Song& b);

/// The hash by which an upload with these names finds the song that has them now.
SongId alias_of(const Tags& tags);

/// Whether two records with one id are different tracks of an album, rather than two files of one song.
bool are_distinct_tracks(const Song& a, const Song& b);

/// Whether the song is removed and its replicas may free its bytes.
bool is_expired(const Song& song);

/// The id under which the cover or lyrics with this hash are stored.
SongId attachment_id(const Digest& content);

}  // namespace kadenza::core
