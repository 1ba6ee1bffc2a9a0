// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "services/media/worker/ffmpeg.hpp"

struct AVMD5;

/// Detects damaged FLAC audio by comparing the decoded samples with the MD5 in the header. Runs in the
/// sandboxed worker.
namespace kadenza::services::media {

using FlacMd5 = std::array<std::uint8_t, 16>;

/// The MD5 of the samples that a FLAC header states. Zero for other codecs, or if the encoder left it out.
FlacMd5 stated_md5(const AVCodecParameters& codec);

/// Compares decoded samples with stated_md5(). One owner.
class FlacChecksum {
 public:
  explicit FlacChecksum(const AVCodecParameters& codec);

  /// `bits`: the width of a sample in the file.
  void add(const AVFrame& frame, int bits);
  /// Call once, after the last frame. True if nothing is stated.
  bool matches();

 private:
  const FlacMd5 stated_;
  std::unique_ptr<AVMD5, void (*)(void*)> hash_;
  std::vector<std::uint8_t> packed_;
};

}  // namespace kadenza::services::media
