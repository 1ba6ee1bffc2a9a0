// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/song.hpp"

/// Amendments record changes to a stored song, such as corrected tags or its removal. They form a
/// last-writer-wins map over the song's immutable record, so replicas can merge them in any order
/// (docs/reference/formats/library.md). All functions are pure.
namespace kadenza::core {

/// Where a recording lies on its album; 0 = not given.
struct TrackPosition {
  std::uint16_t disc = 0, track = 0;

  static TrackPosition of(const Tags& tags) { return {tags.disc, tags.track}; }
  /// A number that one side lacks does not tell two tracks apart, except that no disc means the first.
  bool differs_from(const TrackPosition& other) const;

  friend auto operator<=>(const TrackPosition&, const TrackPosition&) = default;
};

/// Tells apart recordings with the same names and position. All zero: unknown, as in the oldest rows.
struct Origin {
  std::uint64_t first_stored = 0;  ///< milliseconds; a replacement keeps it
  std::uint64_t release = 0;       ///< hash of year, MusicBrainz release and listed artist
  std::uint64_t audio = 0;         ///< hash of the stream, or else of the file
  std::uint64_t duration = 0;      ///< milliseconds

  static Origin of(const Song& record);
  bool known() const { return *this != Origin(); }
  /// True if the audio differs and so does the release or length. A replacement may change the length.
  bool differs_from(const Origin& other) const;

  friend auto operator<=>(const Origin&, const Origin&) = default;
};

/// The durations of two files of one track differ by less than this, whatever their formats.
inline constexpr std::chrono::seconds kDurationTolerance{3};

struct Amendment {
  std::string field;        ///< of core/tag_fields.hpp, one of those below, or unknown to this version
  TrackPosition recording;  ///< as stored in the record that it was made for
  std::uint64_t stamp = 0;  ///< from next_stamp(); the parser version if it comes from a re-read
  std::string value;
  Origin origin = {};  ///< of the record that it was made for

  bool from_user() const { return stamp > UINT16_MAX; }

  friend auto operator<=>(const Amendment&, const Amendment&) = default;
};

inline constexpr std::string_view kCoverField = "cover";                   ///< a digest as text; empty = none
inline constexpr std::string_view kLyricsField = "lyrics";                 ///< likewise
inline constexpr std::string_view kArtistPictureField = "artist_picture";  ///< likewise
inline constexpr std::string_view kStreamField = "stream";                 ///< likewise, for generation 0
inline constexpr std::string_view kRemovedField = "removed";               ///< a Removal; empty = restored
inline constexpr std::string_view kExpiredField = "expired";  ///< the retention_of() that has ended
inline constexpr std::string_view kAsReadField = "as_read";   ///< TagPrint of the last retag, in base32
inline constexpr std::string_view kParserField = "parser";  ///< its stamp is the version of the last re-read
inline constexpr std::string_view kSourceField = "source";  ///< "AUDIO NODE", or "AUDIO " for none
inline constexpr std::string_view kMissingField = "missing";  ///< the audio that has no copy; empty = found
inline constexpr std::string_view kPreviousAudioField =
    "previous_audio";  ///< "DIGEST SIZE [STAMP]" before a replacement

/// The value of kRemovedField. A removal that names a file applies neither to other files nor to later
/// versions of the record. A removal from before 0.6.0 has only a date, and hides any audio of its
/// recording.
struct Removal {
  WallTime date{};
  std::optional<Digest> file = {};
  std::uint64_t stamp = 0;  ///< of the record
  std::string by = {};      ///< as Song::owner

  /// The removal that hides the song, if it was made for the song's present audio.
  static std::optional<Removal> of(const Song& song);
  std::string text() const;
};

struct Overlay {
  Song record;                        ///< as stored; it has no overlay itself
  std::vector<Amendment> amendments;  ///< sorted, one for each field and recording
  Origin origin;                      ///< of `record`

  friend bool operator==(const Overlay&, const Overlay&) = default;
};

/// The song as its replicas store it, without amendments.
const Song& as_stored(const Song& song);
std::span<const Amendment> amendments_of(const Song& song);
/// Whether the amendment was made for this recording, rather than for another that once had its id.
bool applies_to(const Amendment& amendment, const Song& song);
/// The amendment of this field that is in effect, or null.
const Amendment* find_amendment(const Song& song, std::string_view field);

/// The song with further amendments. Commutative, associative and idempotent. Amendments that do not apply
/// are kept but have no effect.
Song amended(const Song& song, std::span<const Amendment> more);

/// The stamp of a write: the time in milliseconds, or more if that would not beat the value that it replaces.
/// Stamps order writes and are not dates.
std::uint64_t next_stamp(WallTime now, std::uint64_t replaced);
/// An amendment without origin that overrides the song's value of this field.
Amendment next_amendment(const Song& song, std::string_view field, std::string value, WallTime now);

/// The row with another source for its current audio. Not a user's amendment, so it gets no sidecar.
Song with_source(const Song& row, const std::optional<NodeId>& source);
Song with_missing(const Song& row, bool missing, WallTime now);

/// Whether the files are equal, or differ in their tags alone.
bool have_same_audio(const Song& a, const Song& b);

/// The hash by which an upload with these names finds the song that has them now.
SongId alias_of(const Tags& tags);

/// Whether two records with one id are different tracks of an album, rather than two files of one song.
bool are_distinct_tracks(const Song& a, const Song& b);

/// Like are_distinct_tracks(), but also true for different releases or lengths. Distinct recordings must not
/// replace each other.
bool are_distinct_recordings(const Song& a, const Song& b);

/// Names the period for which a hidden row's bytes are retained: one removal of a song, one release of a
/// hold, or one version of a cover or lyrics. Empty if they are kept without a time limit.
std::string retention_of(const Song& song);
/// Whether the period named by retention_of() has ended, so that the replicas may free the bytes.
bool is_expired(const Song& song);

}  // namespace kadenza::core
