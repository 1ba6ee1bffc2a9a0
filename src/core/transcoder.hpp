// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/audio_stream.hpp"
#include "core/error.hpp"
#include "core/song.hpp"
#include "core/task.hpp"

namespace kadenza::core {

/// An output format of the transcoder. Bit rates are in kbit/s, and 0 for lossless formats.
struct Encoding {
  std::string_view name;
  std::string_view content_type;
  std::string_view extension;
  std::uint32_t kbit_min, kbit_default, kbit_max;

  /// The supported bit rate nearest to `kbit`; the default for 0.
  constexpr std::uint32_t bit_rate(std::uint32_t kbit) const {
    return kbit == 0 ? kbit_default : std::clamp(kbit, kbit_min, kbit_max);
  }
};

/// The last two are fragmented MP4, for Media Source Extensions.
inline constexpr std::array<Encoding, 6> kEncodings{{{"opus", "audio/ogg", "opus", 16, 128, 256},
                                                     {"mp3", "audio/mpeg", "mp3", 32, 192, 320},
                                                     {"aac", "audio/aac", "aac", 32, 192, 320},
                                                     {"flac", "audio/flac", "flac", 0, 0, 0},
                                                     {"opus-mp4", "audio/mp4", "mp4", 16, 128, 256},
                                                     {"flac-mp4", "audio/mp4", "mp4", 0, 0, 0}}};

/// An element of kEncodings, or null.
constexpr const Encoding* find_encoding(std::string_view name) {
  for (const Encoding& encoding : kEncodings) {
    if (encoding.name == name) return &encoding;
  }
  return nullptr;
}

/// The standard rate at or below `kbit`. LAME would round to the nearest, which may be above the listener's
/// limit.
constexpr std::uint32_t mp3_bit_rate(std::uint32_t kbit) {
  for (const std::uint32_t rate : {320U, 256U, 224U, 192U, 160U, 128U, 112U, 96U, 80U, 64U, 56U, 48U, 40U}) {
    if (rate <= kbit) return rate;
  }
  return 32;
}

struct TranscodeRequest {
  const Encoding* encoding = kEncodings.data();  ///< an element of kEncodings
  std::uint32_t kbit = 0;                        ///< as Encoding::bit_rate() takes it
  std::chrono::milliseconds offset{0};           ///< where in the song the output starts
  bool anonymous = false;                        ///< through a share link; such requests get fewer slots
};

/// Begins the entity tag of a transcode that was named before it was encoded. No other node has that tag,
/// even if it encodes the same bytes.
inline constexpr std::string_view kNodeTagPrefix = "\"node-";

/// One listener's view of a transcode, which may be cached, under way or not begun.
class Transcode : public AudioStream {
 public:
  struct Identity {
    std::uint64_t size = 0;
    std::string etag;  ///< strong, with its quotes
  };

  /// Known for MP3 and for whatever is cached.
  virtual std::optional<Identity> identity() const = 0;
  /// Call it once, before reading. `range` must lie inside the identity's size. Starts an encoder if one is
  /// needed, and waits for its first bytes. kTooManyRequests: no slot is free for `user`; kDamagedMedia; and
  /// the errors of MusicLibrary::open(). A read ignores its deadline while the encoder makes progress.
  virtual Task<Result<void>> start(std::optional<ByteRange> range, std::string user) = 0;
};

/// Converts songs, wherever they are stored, to other formats. Thread-safe.
class Transcoder {
 public:
  virtual ~Transcoder() = default;

  /// Encodes nothing yet. kInvalidArgument: the offset is past the end.
  virtual Result<std::unique_ptr<Transcode>> open(const Song& song, const TranscodeRequest& request) = 0;
};

}  // namespace kadenza::core
