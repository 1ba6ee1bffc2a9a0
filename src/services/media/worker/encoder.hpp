// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>

#include "core/error.hpp"
#include "core/transcoder.hpp"
#include "services/media/worker/ffmpeg.hpp"

struct AVAudioFifo;

namespace kadenza::services::media {

/// Resamples, encodes and muxes audio into a stream that is written once, front to back. The same input gives
/// the same bytes. One owner. Errors are kDamagedMedia.
class Encoder {
 public:
  using Output = std::function<void(std::span<const std::uint8_t>)>;
  struct Options {
    const core::Encoding* encoding = nullptr;
    std::uint32_t kbit = 0;
    bool high_resolution = false;  ///< a lossless encoding keeps 24 bits
    /// The exact length at the input's rate; 0 if unknown. FLAC states it, and is cut or padded to match.
    std::int64_t samples = 0;
  };

  /// `first` gives the sample rate and the channels; it is not encoded.
  static core::Result<std::unique_ptr<Encoder>> open(const AVFrame& first, const Options& options,
                                                     Output output);

  /// Encodes the frame without its first `skip` samples. Its format may differ from the previous one's.
  core::Result<void> add(const AVFrame& frame, int skip);
  core::Result<void> finish();

 private:
  struct Free {
    void operator()(AVFormatContext* muxer) const noexcept;
    void operator()(AVAudioFifo* fifo) const noexcept;
  };

  explicit Encoder(Output output);

  core::Result<void> open_codec(const AVFrame& first, const Options& options);
  core::Result<void> open_muxer(const core::Encoding& encoding);
  core::Result<void> open_resampler(const AVFrame& frame);
  /// Null `planes` drain the resampler.
  core::Result<void> resample(const std::uint8_t** planes, int count);
  std::int64_t samples_owed() const;
  void enqueue(const AVFrame& frame, int count);
  core::Result<void> encode_queued(int at_least);
  core::Result<void> send(const AVFrame* frame);
  Frame new_frame(int samples) const;

  Output output_;
  CodecContext codec_;
  IoContext io_;
  std::unique_ptr<AVFormatContext, Free> muxer_;
  Resampler resampler_;
  std::unique_ptr<AVAudioFifo, Free> queue_;
  Packet packet_;
  int input_format_ = -1, input_rate_ = 0, input_channels_ = 0;
  std::int64_t encoded_ = 0;  ///< samples
  std::int64_t stated_ = 0;   ///< samples that the header announces; 0 = none
};

}  // namespace kadenza::services::media
