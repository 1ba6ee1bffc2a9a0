// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "core/song.hpp"
#include "rules/ingest/media_reader.hpp"

/// Estimates, without decoding, whether two files with equal tags are the same recording
/// (docs/reference/song-id.md). It compares durations, formats and short fingerprints ("prints"), and answers
/// kUnknown if they are inconclusive. The functions are pure and thread-safe.
namespace kadenza::rules::ingest {

/// Encoder delay and padding change the length of a copy by less.
inline constexpr std::chrono::milliseconds kTranscodingTolerance{300};
/// A sketch is made of this many bytes at the end of a file.
inline constexpr std::size_t kSketchedBytes = 4U << 10U;

/// What is known of a file's audio without decoding it. Zero and empty mean unknown.
struct AudioTraits {
  std::chrono::milliseconds duration{0};
  std::uint8_t channels = 0;
  bool lossless = false;
  std::string format{};  ///< the usual extension, without its dot
  std::uint32_t bit_rate = 0;
  /// Survives a retag: "m" and the MD5 that a FLAC file states for its samples, or "s" and a sketch of the
  /// file's last bytes. It only predicts: an upload compares the hashes of the whole streams.
  std::string print{};

  /// Only a FLAC song has a print.
  static AudioTraits of(const core::Song& song);
  bool has_checksum() const { return print.starts_with('m'); }
};

/// Of a whole file with its tags; 0 if the duration is unknown.
inline std::uint32_t file_bit_rate(std::uint64_t bytes, std::chrono::milliseconds duration) {
  if (duration.count() <= 0) return 0;
  return static_cast<std::uint32_t>(bytes * 8000 / static_cast<std::uint64_t>(duration.count()));
}

/// Empty if the excerpts lack the end of the file.
std::string audio_print(const Excerpts& excerpts);
/// Empty if the bytes are too uniform to tell files apart, as silence is.
std::string tail_sketch(std::span<const std::uint8_t> tail);

enum class Likeness : std::uint8_t { kUnknown, kSameAudio, kOtherEncoding, kDifferent };
Likeness compare_audio(const AudioTraits& a, const AudioTraits& b);

}  // namespace kadenza::rules::ingest
