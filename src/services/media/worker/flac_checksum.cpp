// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/flac_checksum.hpp"

#include <algorithm>
#include <cstddef>
#include <new>

extern "C" {
#include <libavutil/md5.h>
}

namespace kadenza::services::media {

FlacMd5 stated_md5(const AVCodecParameters& codec) {
  constexpr int kStreamInfoSize = 34;
  FlacMd5 stated{};
  if (codec.codec_id == AV_CODEC_ID_FLAC && codec.extradata_size == kStreamInfoSize)
    std::copy_n(codec.extradata + kStreamInfoSize - stated.size(), stated.size(), stated.begin());
  return stated;
}

FlacChecksum::FlacChecksum(const AVCodecParameters& codec)
    : stated_(stated_md5(codec)), hash_(av_md5_alloc(), av_free) {
  if (!hash_) throw std::bad_alloc();
  av_md5_init(hash_.get());
}

/// FLAC hashes interleaved little-endian samples of as few bytes as hold them. FFmpeg gives them interleaved,
/// in the high bits of 16 or 32.
void FlacChecksum::add(const AVFrame& frame, int bits) {
  const int width = frame.format == AV_SAMPLE_FMT_S16 ? 16 : frame.format == AV_SAMPLE_FMT_S32 ? 32 : 0;
  if (stated_ == FlacMd5{} || bits <= 0 || bits > width) return;
  const auto count =
      static_cast<std::size_t>(frame.nb_samples) * static_cast<std::size_t>(frame.ch_layout.nb_channels);
  packed_.resize(count * static_cast<std::size_t>((bits + 7) / 8));
  const auto pack = [count, bits, shift = width - bits](const auto* samples, std::uint8_t* out) {
    for (std::size_t i = 0; i < count; ++i) {
      const std::int32_t sample = samples[i] >> shift;
      for (int bit = 0; bit < bits; bit += 8) *out++ = static_cast<std::uint8_t>(sample >> bit);
    }
  };
  if (width == 16) {
    pack(reinterpret_cast<const std::int16_t*>(frame.data[0]), packed_.data());
  } else {
    pack(reinterpret_cast<const std::int32_t*>(frame.data[0]), packed_.data());
  }
  av_md5_update(hash_.get(), packed_.data(), packed_.size());
}

bool FlacChecksum::matches() {
  FlacMd5 found{};
  av_md5_final(hash_.get(), found.data());
  return stated_ == FlacMd5{} || found == stated_;
}

}  // namespace kadenza::services::media
