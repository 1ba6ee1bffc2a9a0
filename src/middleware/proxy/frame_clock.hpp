// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

namespace kadenza::middleware {

/// Counts the playing time of an MP3 or ADTS stream from its frame headers. Other bytes are skipped.
/// ResumableBody uses it to resume a transcode at a time offset. Not thread-safe.
class FrameClock {
 public:
  void feed(std::span<const std::uint8_t> bytes);
  /// The duration of the complete frames fed so far.
  double seconds() const { return seconds_; }
  /// How many bytes the last frame still lacks.
  std::size_t missing() const { return missing_; }

 private:
  std::array<std::uint8_t, 6> header_{};  ///< the last bytes outside a frame
  std::size_t missing_ = 0;
  double frame_seconds_ = 0;
  double seconds_ = 0;
};

}  // namespace kadenza::middleware
