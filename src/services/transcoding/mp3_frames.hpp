// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <vector>

/// The arithmetic of MPEG-1 Layer III at a constant bit rate, by which a transcode's size is known in
/// advance.
namespace kadenza::services::transcoding {

inline constexpr std::uint64_t kMp3FrameSamples = 1152;
/// A frame has this many bytes, times kbit/s, over the sample rate. A padding byte makes up for the
/// remainder.
inline constexpr std::uint64_t kMp3FrameFactor = kMp3FrameSamples * 1000 / 8;

/// The size of LAME's output, or one frame more, since `duration` has only whole milliseconds.
constexpr std::uint64_t mp3_size(std::chrono::milliseconds duration, std::uint32_t source_rate,
                                 std::uint32_t kbit) {
  const std::uint64_t rate = source_rate % 11'025 == 0 ? 44'100 : 48'000;  // as the encoder chooses it
  const std::uint64_t samples = static_cast<std::uint64_t>(duration.count() + 1) * rate / 1000;
  const std::uint64_t frames = (samples + kMp3FrameSamples - 1) / kMp3FrameSamples;
  // The encoder's delay adds a first frame, which is never padded.
  return kMp3FrameFactor * kbit / rate + (frames * kMp3FrameFactor * kbit + rate - 1) / rate;
}

/// The next silent frames of a stream that began with `header` and lacks `missing` bytes.
inline std::vector<std::uint8_t> silent_mp3_frames(std::array<std::uint8_t, 4> header, std::uint32_t kbit,
                                                   std::uint64_t missing) {
  constexpr std::size_t kBytesMax = 32 << 10;
  constexpr unsigned kPaddingBit = 0x02, k48kHzBit = 0x04;
  const std::uint64_t unpadded = kMp3FrameFactor * kbit / ((header[2] & k48kHzBit) != 0 ? 48'000 : 44'100);
  std::vector<std::uint8_t> frames;
  while (missing > 0 && frames.size() < kBytesMax) {
    const bool padded = missing % unpadded != 0;
    header[2] = static_cast<std::uint8_t>(padded ? header[2] | kPaddingBit : header[2] & ~kPaddingBit);
    const std::size_t size = std::min(missing, unpadded + (padded ? 1 : 0));
    frames.resize(frames.size() + size);
    if (size >= unpadded) std::ranges::copy(header, frames.end() - static_cast<std::ptrdiff_t>(size));
    missing -= size;
  }
  return frames;
}

}  // namespace kadenza::services::transcoding
