// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/encoder.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <new>
#include <string_view>
#include <utility>
#include <vector>

extern "C" {
#include <libavutil/audio_fifo.h>
#include <libavutil/opt.h>
}

#include <fmt/format.h>

namespace kadenza::services::media {
namespace {

struct Recipe {
  std::string_view encoding;
  const char* codec;
  const char* muxer;
  const char* muxer_options;
};
constexpr const char* kFragmented = "movflags=empty_moov+default_base_moof:frag_duration=500000";
constexpr std::array kRecipes{Recipe{"opus", "libopus", "ogg", "page_duration=250000"},
                              Recipe{"mp3", "libmp3lame", "mp3", "write_xing=0:id3v2_version=0"},
                              Recipe{"aac", "aac", "adts", ""},
                              Recipe{"flac", "flac", "flac", "metadata_header_padding=0"},
                              Recipe{"opus-mp4", "libopus", "mp4", kFragmented},
                              Recipe{"flac-mp4", "flac", "mp4", kFragmented}};
static_assert(std::ranges::equal(kRecipes, core::kEncodings, {}, &Recipe::encoding, &core::Encoding::name));

const Recipe& recipe_of(const core::Encoding& encoding) {
  return *std::ranges::find(kRecipes, encoding.name, &Recipe::encoding);
}

#if LIBAVFORMAT_VERSION_MAJOR >= 61
using WrittenBytes = const std::uint8_t*;
#else
using WrittenBytes = std::uint8_t*;
#endif

int pass_output(void* output, WrittenBytes bytes, int count) {
  (*static_cast<Encoder::Output*>(output))({bytes, static_cast<std::size_t>(count)});
  return count;
}

core::Result<void> encoder_status(int status, std::string_view step) {
  if (status >= 0) return {};
  return media_failure(status, fmt::format("the song cannot be transcoded: {} failed ({})", step, status));
}

int output_rate(AVCodecID codec, int input) {
  constexpr int kFlacRateMax = 192'000;
  if (codec == AV_CODEC_ID_FLAC) {
    while (input > kFlacRateMax) input /= 2;
    return input;
  }
  return codec != AV_CODEC_ID_OPUS && input % 11'025 == 0 ? 44'100 : 48'000;
}

/// The source's speakers if it names them, else those that the format assumes. FFmpeg's default is no guide
/// for FLAC: for three channels it is 2.1, and for four 4.0.
AVChannelLayout output_layout(const AVChannelLayout& source, bool lossless) {
  constexpr std::array<std::uint64_t, 8> kFlacLayouts{
      AV_CH_LAYOUT_MONO,    AV_CH_LAYOUT_STEREO,  AV_CH_LAYOUT_SURROUND, AV_CH_LAYOUT_QUAD,
      AV_CH_LAYOUT_5POINT0, AV_CH_LAYOUT_5POINT1, AV_CH_LAYOUT_6POINT1,  AV_CH_LAYOUT_7POINT1};
  const int channels = std::clamp(source.nb_channels, 1, lossless ? 8 : 2);
  const bool named =
      source.order == AV_CHANNEL_ORDER_NATIVE && channels == source.nb_channels && channels > 2;
  AVChannelLayout layout{};
  av_channel_layout_from_mask(
      &layout, named ? source.u.mask : kFlacLayouts.at(static_cast<std::size_t>(channels) - 1));
  return layout;
}

/// Players need the length in STREAMINFO to seek, and the muxer cannot go back to write it.
void state_flac_length(const AVCodecParameters& parameters, std::int64_t samples) {
  const std::span info(parameters.extradata, static_cast<std::size_t>(parameters.extradata_size));
  constexpr std::size_t kLengthAt = 13, kLengthEnd = 18;  // the low 36 bits of these bytes
  if (info.size() < kLengthEnd || samples <= 0 || samples >= std::int64_t{1} << 36) return;
  for (std::size_t i = kLengthEnd; i-- > kLengthAt; samples >>= 8)
    info[i] |= static_cast<std::uint8_t>(samples);
}

}  // namespace

void Encoder::Free::operator()(AVFormatContext* muxer) const noexcept {
  avformat_free_context(muxer);
}

void Encoder::Free::operator()(AVAudioFifo* fifo) const noexcept {
  av_audio_fifo_free(fifo);
}

Encoder::Encoder(Output output) : output_(std::move(output)), packet_(av_packet_alloc()) {
  if (!packet_) throw std::bad_alloc();
}

core::Result<std::unique_ptr<Encoder>> Encoder::open(const AVFrame& first, const Options& options,
                                                     Output output) {
  std::unique_ptr<Encoder> encoder(new Encoder(std::move(output)));
  KADENZA_TRY_VOID(encoder->open_codec(first, options));
  if (encoder->codec_->codec_id == AV_CODEC_ID_FLAC && options.samples > 0)
    encoder->stated_ = av_rescale(options.samples, encoder->codec_->sample_rate, first.sample_rate);
  KADENZA_TRY_VOID(encoder->open_muxer(*options.encoding));
  return encoder;
}

core::Result<void> Encoder::open_codec(const AVFrame& first, const Options& options) {
  const char* const name = recipe_of(*options.encoding).codec;
  const AVCodec* const codec = avcodec_find_encoder_by_name(name);
  if (codec == nullptr) {
    return core::fail(core::Errc::kUnavailable,
                      core::message("encoder_not_available",
                                    "this node's FFmpeg has no {} encoder; choose another format", name));
  }
  codec_.reset(avcodec_alloc_context3(codec));
  if (!codec_) throw std::bad_alloc();
  const bool lossless = codec->id == AV_CODEC_ID_FLAC;
  codec_->ch_layout = output_layout(first.ch_layout, lossless);
  codec_->sample_rate = output_rate(codec->id, first.sample_rate);
  codec_->time_base = {1, codec_->sample_rate};
  codec_->thread_count = 1;
  codec_->flags |= AV_CODEC_FLAG_BITEXACT;
  if (lossless) {
    codec_->sample_fmt = options.high_resolution ? AV_SAMPLE_FMT_S32 : AV_SAMPLE_FMT_S16;
    codec_->bits_per_raw_sample = options.high_resolution ? 24 : 16;
  } else {
    codec_->sample_fmt = codec->id == AV_CODEC_ID_OPUS ? AV_SAMPLE_FMT_FLT : AV_SAMPLE_FMT_FLTP;
    codec_->bit_rate =
        std::int64_t{1000} * (codec->id == AV_CODEC_ID_MP3 ? core::mp3_bit_rate(options.kbit) : options.kbit);
  }
  if (codec->id == AV_CODEC_ID_OPUS) av_opt_set(codec_->priv_data, "vbr", "constrained", 0);
  if (codec->id == AV_CODEC_ID_AAC) av_opt_set(codec_->priv_data, "aac_coder", "fast", 0);
  KADENZA_TRY_VOID(encoder_status(avcodec_open2(codec_.get(), codec, nullptr), "opening the encoder"));
  queue_.reset(av_audio_fifo_alloc(codec_->sample_fmt, codec_->ch_layout.nb_channels, codec_->frame_size));
  if (!queue_) throw std::bad_alloc();
  return {};
}

core::Result<void> Encoder::open_muxer(const core::Encoding& encoding) {
  constexpr int kMuxerBufferBytes = 16 << 10;
  const Recipe& recipe = recipe_of(encoding);
  AVFormatContext* muxer = nullptr;
  KADENZA_TRY_VOID(encoder_status(avformat_alloc_output_context2(&muxer, nullptr, recipe.muxer, nullptr),
                                  "creating the muxer"));
  muxer_.reset(muxer);
  if (auto* const buffer = static_cast<std::uint8_t*>(av_malloc(kMuxerBufferBytes)))
    io_.reset(avio_alloc_context(buffer, kMuxerBufferBytes, 1, &output_, nullptr, pass_output, nullptr));
  AVStream* const stream = avformat_new_stream(muxer, nullptr);
  if (!io_ || stream == nullptr || avcodec_parameters_from_context(stream->codecpar, codec_.get()) < 0)
    throw std::bad_alloc();
  state_flac_length(*stream->codecpar, stated_);
  stream->time_base = codec_->time_base;
  muxer->pb = io_.get();
  // Without BITEXACT, Ogg would also open /dev/urandom, which the sandbox forbids.
  muxer->flags |= AVFMT_FLAG_CUSTOM_IO | AVFMT_FLAG_BITEXACT | AVFMT_FLAG_FLUSH_PACKETS;
  muxer->strict_std_compliance = FF_COMPLIANCE_EXPERIMENTAL;  // FLAC in MP4, before FFmpeg 6
  AVDictionary* settings = nullptr;
  av_dict_parse_string(&settings, recipe.muxer_options, "=", ":", 0);
  const int status = avformat_write_header(muxer, &settings);
  av_dict_free(&settings);
  return encoder_status(status, "writing the header");
}

core::Result<void> Encoder::open_resampler(const AVFrame& frame) {
  if (resampler_) KADENZA_TRY_VOID(resample(nullptr, 0));
  AVChannelLayout layout = frame.ch_layout;
  // With as many channels as before, a remix between similar layouts would only lose bits.
  if (layout.nb_channels == codec_->ch_layout.nb_channels) {
    layout = codec_->ch_layout;
  } else if (layout.order != AV_CHANNEL_ORDER_NATIVE) {
    av_channel_layout_default(&layout, frame.ch_layout.nb_channels);
  }
  SwrContext* resampler = nullptr;
  int status =
      swr_alloc_set_opts2(&resampler, &codec_->ch_layout, codec_->sample_fmt, codec_->sample_rate, &layout,
                          static_cast<AVSampleFormat>(frame.format), frame.sample_rate, 0, nullptr);
  resampler_.reset(resampler);
  if (status >= 0)
    status = av_opt_set_double(resampler, "rematrix_maxval", 1.0, 0);  // a downmix must not clip
  if (status >= 0) status = swr_init(resampler);
  input_format_ = frame.format;
  input_rate_ = frame.sample_rate;
  input_channels_ = frame.ch_layout.nb_channels;
  return encoder_status(status, "converting its sample rate or channels");
}

Frame Encoder::new_frame(int samples) const {
  Frame frame(av_frame_alloc());
  if (!frame) throw std::bad_alloc();
  frame->format = codec_->sample_fmt;
  frame->sample_rate = codec_->sample_rate;
  frame->nb_samples = samples;
  av_channel_layout_copy(&frame->ch_layout, &codec_->ch_layout);
  if (av_frame_get_buffer(frame.get(), 0) < 0) throw std::bad_alloc();
  return frame;
}

core::Result<void> Encoder::add(const AVFrame& frame, int skip) {
  const int channels = frame.ch_layout.nb_channels;
  if (frame.format != input_format_ || frame.sample_rate != input_rate_ || channels != input_channels_)
    KADENZA_TRY_VOID(open_resampler(frame));
  const auto format = static_cast<AVSampleFormat>(frame.format);
  const bool planar = av_sample_fmt_is_planar(format) != 0;
  const auto skipped = std::ptrdiff_t{skip} * av_get_bytes_per_sample(format) * (planar ? 1 : channels);
  std::vector<const std::uint8_t*> planes(frame.extended_data, frame.extended_data + (planar ? channels : 1));
  for (auto& plane : planes) plane += skipped;
  KADENZA_TRY_VOID(resample(planes.data(), frame.nb_samples - skip));
  return encode_queued(codec_->frame_size);
}

core::Result<void> Encoder::resample(const std::uint8_t** planes, int count) {
  const Frame converted = new_frame(std::max(1, swr_get_out_samples(resampler_.get(), count)));
  const int got =
      swr_convert(resampler_.get(), converted->extended_data, converted->nb_samples, planes, count);
  KADENZA_TRY_VOID(encoder_status(got, "resampling"));
  enqueue(*converted, got);
  return {};
}

std::int64_t Encoder::samples_owed() const {
  return stated_ - encoded_ - av_audio_fifo_size(queue_.get());
}

void Encoder::enqueue(const AVFrame& frame, int count) {
  if (stated_ > 0) count = static_cast<int>(std::min<std::int64_t>(count, samples_owed()));
  if (av_audio_fifo_write(queue_.get(), reinterpret_cast<void**>(frame.extended_data), count) < count)
    throw std::bad_alloc();
}

core::Result<void> Encoder::encode_queued(int at_least) {
  while (av_audio_fifo_size(queue_.get()) >= at_least) {
    const Frame frame = new_frame(std::min(av_audio_fifo_size(queue_.get()), codec_->frame_size));
    av_audio_fifo_read(queue_.get(), reinterpret_cast<void**>(frame->extended_data), frame->nb_samples);
    frame->pts = encoded_;
    encoded_ += frame->nb_samples;
    KADENZA_TRY_VOID(send(frame.get()));
  }
  return {};
}

core::Result<void> Encoder::send(const AVFrame* frame) {
  int status = avcodec_send_frame(codec_.get(), frame);
  while (status >= 0) {
    status = avcodec_receive_packet(codec_.get(), packet_.get());
    if (status == AVERROR(EAGAIN) || status == AVERROR_EOF) return {};
    if (status < 0 || packet_->size == 0) continue;
    av_packet_rescale_ts(packet_.get(), codec_->time_base, muxer_->streams[0]->time_base);
    status = av_write_frame(muxer_.get(), packet_.get());
  }
  return encoder_status(status, "encoding");
}

core::Result<void> Encoder::finish() {
  if (resampler_) KADENZA_TRY_VOID(resample(nullptr, 0));
  // Decoders reject a stream that is shorter than it states. A gap of more than a second is not concealed.
  if (const auto owed = samples_owed(); owed > 0 && owed <= codec_->sample_rate) {
    const Frame silence = new_frame(static_cast<int>(owed));
    av_samples_set_silence(silence->extended_data, 0, silence->nb_samples, codec_->ch_layout.nb_channels,
                           codec_->sample_fmt);
    enqueue(*silence, silence->nb_samples);
  }
  KADENZA_TRY_VOID(encode_queued(1));
  KADENZA_TRY_VOID(send(nullptr));
  return encoder_status(av_write_trailer(muxer_.get()), "writing the trailer");
}

}  // namespace kadenza::services::media
