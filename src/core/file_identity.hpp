// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/ids.hpp"
#include "core/song.hpp"
#include "core/tag_fields.hpp"

/// Types and pure functions that match a file to the song it was stored as, so that a later upload recognises
/// the file after a move or retag (docs/reference/song-id.md).
namespace kadenza::core {

/// The tags, cover and lyrics of a file as they were read: a short hash of each field that had a value. That
/// is enough to tell which fields a retag changed.
struct TagPrint {
  std::string bytes;  ///< empty: unknown

  static TagPrint of(const Tags& tags, const std::optional<Digest>& cover = std::nullopt,
                     const std::optional<Digest>& lyrics = std::nullopt);
  /// Whether the field had this value, written as in TagValues.
  bool has(std::string_view field, std::string_view value) const;
  /// The number of fields with equal values.
  std::size_t shared_with(const TagPrint& other) const;

  friend bool operator==(const TagPrint&, const TagPrint&) = default;
};

/// What an upload learnt about its file.
struct FileIdentity {
  SongId song;
  Digest file;              ///< SHA-256; the song may have another file
  Digest stream;            ///< as Song::stream; zero if unknown
  TagPrint tags;            ///< as last applied, so a retag that still waits for an update is not in it
  WallTime first_stored{};  ///< of the song; `tags` say nothing about another library's song with this id

  friend bool operator==(const FileIdentity&, const FileIdentity&) = default;
};

/// A file that the uploader has seen before, and that may have the upload's audio.
struct PreviousFile {
  /// Values are sent; never renumber.
  enum class Relation : std::uint8_t {
    kSamePath = 0,
    kVanished = 1,  ///< the upload may be this file after a move
    kPresent = 2,   ///< it still exists, so the upload does not retag its song
  };

  Relation relation = Relation::kSamePath;
  FileIdentity identity;

  friend bool operator==(const PreviousFile&, const PreviousFile&) = default;
};

/// Decides whether an upload with the names of a stored song counts as that song. It does, subject to the
/// condition given for each value.
enum class Matching : std::uint8_t {
  kNames,      ///< unless it has other audio and another track number or MusicBrainz release
  kCopy,       ///< unless is_other_recording(); for a file beside its namesake in another format
  kRecording,  ///< as kCopy, and different audio needs evidence that it is another encoding
  kExact,      ///< as kRecording, and even equal audio needs the same position and edition
};

/// Tags can shift the length that is read from a file without a header by this much.
inline constexpr std::chrono::milliseconds kSameAudioTolerance{100};

bool is_lossless(const AudioProperties& properties);

/// Whether two files with equal names and different audio are different recordings. A duration of zero means
/// unknown.
bool is_other_recording(const Tags& a, std::chrono::milliseconds a_duration, const Tags& b,
                        std::chrono::milliseconds b_duration);

/// Returns a qualifier that distinguishes songs with equal names: "track 3", "disc 2, track 3" or "disc 2".
/// If the tags already have a qualifier, appends ", 2" to it.
std::string next_title_qualifier(const Tags& tags);

}  // namespace kadenza::core
