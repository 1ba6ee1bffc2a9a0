// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/audio_stream.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/song.hpp"
#include "core/task.hpp"

namespace kadenza::core {

/// Where a decoder can start in a stored file, and what it needs there. Samples count from the first packet,
/// so they include the encoder's delay.
struct SeekTable {
  struct Point {
    std::uint64_t offset = 0;  ///< of a frame, or of an Ogg page that begins with a packet
    std::uint64_t sample = 0;
    friend bool operator==(const Point&, const Point&) = default;
  };
  static constexpr std::size_t kPointsMax = 20'000;
  static constexpr std::size_t kConfigBytesMax = 32 << 10;
  /// Enough for three hours of AAC.
  static constexpr std::size_t kPacketsMax = 500'000;

  std::uint32_t sample_rate = 0;
  std::uint32_t channels = 0;
  std::uint64_t delay = 0;           ///< samples before the music
  std::uint64_t samples = 0;         ///< of the music, without delay and padding
  std::uint64_t end = 0;             ///< the byte after the last packet
  std::vector<std::uint8_t> config;  ///< the codec's header, as FFmpeg's extradata
  std::vector<Point> points;         ///< at least one; offsets ascend, and lie before `end`
  /// Only for AAC, whose packets have no headers: the size of each from the first point on. A negative number
  /// stands for other bytes between two packets.
  std::vector<std::int32_t> packets;
  std::uint32_t packet_samples = 0;  ///< likewise

  /// The index of the last point at or before this time of the music, or else of the first.
  std::size_t point_at(std::chrono::milliseconds time) const;
  /// From a point up to the first that is this much later or further, or to the end.
  ByteRange range_from(std::size_t point, std::chrono::milliseconds length, std::uint64_t bytes) const;
  std::span<const std::int32_t> packets_in(ByteRange range) const;

  std::vector<std::uint8_t> encode() const;
  /// None unless the bytes are a table that keeps the rules and limits above.
  static std::optional<SeekTable> decode(std::span<const std::uint8_t> bytes);

  friend bool operator==(const SeekTable&, const SeekTable&) = default;
};

/// Whether songs of this format get a table.
constexpr bool has_seek_table(AudioFormat format) {
  return format == AudioFormat::kFlac || format == AudioFormat::kMp3 || format == AudioFormat::kAac ||
         format == AudioFormat::kOpus || format == AudioFormat::kVorbis;
}

/// The seek tables of songs, wherever those are stored. Thread-safe.
class SeekTables {
 public:
  struct Found {
    SeekTable table;
    bool is_stored_here = false;  ///< the song's bytes need no other node
  };

  virtual ~SeekTables() = default;
  /// None if the file has no table, or if it takes too long to get. The song then plays as a whole file.
  virtual Task<std::optional<Found>> find(Song song, Deadline deadline) = 0;
};

}  // namespace kadenza::core
