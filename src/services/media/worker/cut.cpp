// SPDX-License-Identifier: AGPL-3.0-or-later
// Re-encodes a part of a lossless file as FLAC frames.
#include <algorithm>
#include <cstring>
#include <limits>
#include <new>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "services/media/worker/decoder.hpp"
#include "services/media/worker/jobs.hpp"

namespace kadenza::services::media {
namespace {

std::unexpected<core::Error> cannot_split(std::string_view why) {
  return core::fail(
      core::Errc::kUnsupportedMedia,
      fmt::format("the image cannot be split losslessly: {}; upload it without its CUE sheet", why));
}

/// Encodes samples of one format. One owner.
class FlacEncoder {
 public:
  static core::Result<FlacEncoder> open(const AVFrame& first, int bits, const Emit& emit) {
    const auto input = static_cast<AVSampleFormat>(first.format);
    const auto packed = av_get_packed_sample_fmt(input);
    if (packed == AV_SAMPLE_FMT_FLT || packed == AV_SAMPLE_FMT_DBL)
      return cannot_split("it has floating-point samples");
    const auto* const codec = avcodec_find_encoder(AV_CODEC_ID_FLAC);
    FlacEncoder encoder(CodecContext(avcodec_alloc_context3(codec)), emit);
    AVCodecContext& context = *encoder.context_;
    context.sample_fmt = bits <= 16 ? AV_SAMPLE_FMT_S16 : AV_SAMPLE_FMT_S32;
    context.bits_per_raw_sample = bits <= 16 ? 16 : 24;
    context.sample_rate = first.sample_rate;
    context.thread_count = 1;
    av_channel_layout_default(&context.ch_layout, first.ch_layout.nb_channels);
    SwrContext* converter = nullptr;
    swr_alloc_set_opts2(&converter, &context.ch_layout, context.sample_fmt, context.sample_rate,
                        &context.ch_layout, input, context.sample_rate, 0, nullptr);
    encoder.converter_.reset(converter);
    if (converter == nullptr || swr_init(converter) < 0 || avcodec_open2(&context, codec, nullptr) < 0)
      return cannot_split("FLAC does not support its sample rate or channels");
    encoder.input_format_ = first.format;
    encoder.sample_bytes_ = av_get_bytes_per_sample(context.sample_fmt) * context.ch_layout.nb_channels;
    return encoder;
  }

  /// Takes the samples from `begin` up to `end` of the frame.
  core::Result<void> add(const AVFrame& frame, std::int64_t begin, std::int64_t end) {
    if (frame.format != input_format_ || frame.sample_rate != context_->sample_rate ||
        frame.ch_layout.nb_channels != context_->ch_layout.nb_channels) {
      return cannot_split("its format changes within a track");
    }
    std::vector<std::uint8_t> packed(static_cast<std::size_t>(frame.nb_samples * sample_bytes_));
    auto* out = packed.data();
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): adds const
    auto** in = const_cast<const std::uint8_t**>(frame.extended_data);
    if (swr_convert(converter_.get(), &out, frame.nb_samples, in, frame.nb_samples) != frame.nb_samples)
      throw std::bad_alloc();
    // FLAC takes 24 bits, and 32-bit files often use no more.
    for (std::size_t at = 0; context_->sample_fmt == AV_SAMPLE_FMT_S32 && at < packed.size(); at += 4) {
      std::uint32_t sample = 0;
      std::memcpy(&sample, packed.data() + at, sizeof sample);
      if ((sample & 0xFFU) != 0) return cannot_split("it has more than 24 bits per sample");
    }
    pending_.insert(pending_.end(), packed.begin() + begin * sample_bytes_,
                    packed.begin() + end * sample_bytes_);
    const auto block = static_cast<std::size_t>(context_->frame_size * sample_bytes_);
    std::size_t done = 0;
    for (; pending_.size() - done >= block; done += block) encode(std::span(pending_).subspan(done, block));
    pending_.erase(pending_.begin(), pending_.begin() + static_cast<std::ptrdiff_t>(done));
    return {};
  }

  /// Returns the STREAMINFO block.
  std::vector<std::uint8_t> finish() {
    if (!pending_.empty()) encode(pending_);
    send(nullptr);
    if (!output_.empty()) (*emit_)(output_);
    return std::move(stream_info_);
  }

 private:
  FlacEncoder(CodecContext context, const Emit& emit)
      : context_(std::move(context)), packet_(av_packet_alloc()), emit_(&emit) {
    if (!context_ || !packet_) throw std::bad_alloc();
  }

  void encode(std::span<const std::uint8_t> samples) {
    const Frame frame(av_frame_alloc());
    if (!frame) throw std::bad_alloc();
    frame->format = context_->sample_fmt;
    frame->nb_samples = static_cast<int>(std::ssize(samples) / sample_bytes_);
    av_channel_layout_copy(&frame->ch_layout, &context_->ch_layout);
    if (av_frame_get_buffer(frame.get(), 0) < 0) throw std::bad_alloc();
    std::ranges::copy(samples, frame->data[0]);
    send(frame.get());
  }

  void send(const AVFrame* frame) {
    constexpr std::size_t kPieceBytes = 1U << 20U;
    if (avcodec_send_frame(context_.get(), frame) < 0) throw std::bad_alloc();
    while (avcodec_receive_packet(context_.get(), packet_.get()) >= 0) {
      output_.insert(output_.end(), packet_->data, packet_->data + packet_->size);
      std::size_t size = 0;
      if (const auto* info = av_packet_get_side_data(packet_.get(), AV_PKT_DATA_NEW_EXTRADATA, &size))
        stream_info_.assign(info, info + size);
    }
    if (output_.size() < kPieceBytes) return;
    (*emit_)(output_);
    output_.clear();
  }

  CodecContext context_;
  Packet packet_;
  Resampler converter_;
  const Emit* emit_;
  int input_format_ = -1;
  std::int64_t sample_bytes_ = 0;  ///< of all channels
  std::vector<std::uint8_t> pending_, output_, stream_info_;
};

class TrackCutter {
 public:
  TrackCutter(AudioFile& file, Decoder& decoder, rules::ingest::CueRange range, const Emit& emit)
      : file_(file), decoder_(decoder), range_(range), emit_(emit) {}

  core::Result<std::vector<std::uint8_t>> run(bool exact_timestamps) {
    Packet packet(av_packet_alloc()), next(av_packet_alloc());
    if (!packet || !next) throw std::bad_alloc();
    KADENZA_TRY(bool more, file_.next(*packet));
    // Lossless packets decode independently, so those before the track need no decoding.
    bool skipping = exact_timestamps && more && packet->pts == 0;
    for (; more && !complete_ && status_; std::swap(packet, next)) {
      KADENZA_TRY(more, file_.next(*next));
      skipping =
          skipping && more && next->pts != AV_NOPTS_VALUE && start_of(*next) <= sample_at(range_.start);
      if (skipping) {
        position_ = start_of(*next);
      } else {
        decode(packet.get());
      }
    }
    if (!complete_ && status_) decode(nullptr);
    KADENZA_TRY_VOID(status_);
    if (decoder_.failures() > 0)
      return core::fail(core::Errc::kDamagedMedia,
                        core::message("cue_track_corrupt", "the image is damaged in this track"));
    if (!complete_) KADENZA_TRY_VOID(file_.check_complete());
    if (!encoder_ || (!complete_ && range_.end > 0)) {
      return core::fail(
          core::Errc::kDamagedMedia,
          core::message(
              "cue_image_too_short",
              "the image ends after {} s, before the track does; check that the CUE sheet belongs to it",
              in_tenths(file_.seconds_read())));
    }
    return encoder_->finish();
  }

 private:
  int rate() const { return std::max({decoder_.context().sample_rate, 1}); }
  std::int64_t sample_at(std::uint32_t cue_frame) const {
    return std::int64_t{cue_frame} * rate() / rules::ingest::kCueFramesPerSecond;
  }
  std::int64_t start_of(const AVPacket& packet) const {
    return av_rescale_q(packet.pts, file_.stream().time_base, AVRational{1, rate()});
  }

  void decode(const AVPacket* packet) {
    decoder_.decode(packet, [this](const AVFrame& frame) {
      if (status_) status_ = take(frame);
    });
  }

  core::Result<void> take(const AVFrame& frame) {
    const auto last = range_.end > 0 ? sample_at(range_.end) : std::numeric_limits<std::int64_t>::max();
    const auto begin = std::max<std::int64_t>(sample_at(range_.start) - position_, 0);
    const auto end = std::min<std::int64_t>(last - position_, frame.nb_samples);
    position_ += frame.nb_samples;
    complete_ = position_ >= last;
    if (begin >= end) return {};
    if (!encoder_) {
      const int stated = file_.properties(decoder_.context()).bits_per_sample;
      const int bits = stated > 0 ? stated : 8 * av_get_bytes_per_sample(decoder_.context().sample_fmt);
      KADENZA_TRY(encoder_, FlacEncoder::open(frame, bits, emit_));
    }
    return encoder_->add(frame, begin, end);
  }

  AudioFile& file_;
  Decoder& decoder_;
  const rules::ingest::CueRange range_;
  const Emit& emit_;
  std::optional<FlacEncoder> encoder_;
  std::int64_t position_ = 0;  ///< of the next decoded sample
  bool complete_ = false;
  core::Result<void> status_;
};

}  // namespace

core::Result<CutPiece> cut(FileSource& source, rules::ingest::CueRange range, const Emit& emit) {
  KADENZA_TRY(const auto container, recognise(source));
  KADENZA_TRY(const auto file, AudioFile::open(source, container));
  if (!file->is_lossless()) return cannot_split("its format is lossy");
  KADENZA_TRY(auto decoder, Decoder::open(*file));
  const bool exact = container == Container::kFlac || container == Container::kWav ||
                     container == Container::kAiff || container == Container::kApe ||
                     container == Container::kWavPack;
  KADENZA_TRY(auto stream_info, TrackCutter(*file, decoder, range, emit).run(exact));
  return CutPiece{std::move(stream_info), true};
}

}  // namespace kadenza::services::media
