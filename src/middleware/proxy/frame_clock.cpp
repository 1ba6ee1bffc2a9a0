// SPDX-License-Identifier: AGPL-3.0-or-later
#include "middleware/proxy/frame_clock.hpp"

#include <algorithm>

namespace kadenza::middleware {
namespace {

using FrameHeader = std::array<std::uint8_t, 6>;

struct AudioFrame {
  std::size_t bytes = 0;  ///< 0: not a frame
  double seconds = 0;
};

AudioFrame adts_frame(const FrameHeader& header) {
  constexpr std::array<unsigned, 16> kRates{96000, 88200, 64000, 48000, 44100, 32000, 24000,
                                            22050, 16000, 12000, 11025, 8000,  7350};
  const unsigned rate = kRates[header[2] >> 2 & 15];
  if (rate == 0) return {};
  return {static_cast<std::size_t>((header[3] & 3) << 11 | header[4] << 3 | header[5] >> 5), 1024.0 / rate};
}

AudioFrame mp3_frame(const FrameHeader& header) {
  constexpr std::array<unsigned, 16> kMpeg1Kbit{0,   32,  40,  48,  56,  64,  80, 96,
                                                112, 128, 160, 192, 224, 256, 320};
  constexpr std::array<unsigned, 16> kMpeg2Kbit{0, 8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160};
  constexpr std::array<unsigned, 4> kMpeg1Rates{44100, 48000, 32000};
  constexpr std::array<unsigned, 4> kRateDivisors{4, 0, 2, 1};  // MPEG 2.5, reserved, 2 and 1
  const unsigned divisor = kRateDivisors[header[1] >> 3 & 3];
  const unsigned kbit = (divisor == 1 ? kMpeg1Kbit : kMpeg2Kbit)[header[2] >> 4];
  const unsigned rate = divisor == 0 ? 0 : kMpeg1Rates[header[2] >> 2 & 3] / divisor;
  if (kbit == 0 || rate == 0) return {};
  const unsigned samples = divisor == 1 ? 1152 : 576;
  return {samples / 8 * kbit * 1000 / rate + (header[2] >> 1 & 1U), static_cast<double>(samples) / rate};
}

AudioFrame frame_at(const FrameHeader& header) {
  if (header[0] != 0xFF) return {};
  if ((header[1] & 0xF6) == 0xF0) return adts_frame(header);
  return (header[1] & 0xE6) == 0xE2 ? mp3_frame(header) : AudioFrame{};
}

}  // namespace

void FrameClock::feed(std::span<const std::uint8_t> bytes) {
  while (!bytes.empty()) {
    if (missing_ > 0) {
      const std::size_t count = std::min(missing_, bytes.size());
      bytes = bytes.subspan(count);
      missing_ -= count;
      if (missing_ == 0) seconds_ += frame_seconds_;
      continue;
    }
    std::shift_left(header_.begin(), header_.end(), 1);
    header_.back() = bytes.front();
    bytes = bytes.subspan(1);
    if (const AudioFrame frame = frame_at(header_); frame.bytes > header_.size()) {
      missing_ = frame.bytes - header_.size();
      frame_seconds_ = frame.seconds;
      header_ = {};
    }
  }
}

}  // namespace kadenza::middleware
