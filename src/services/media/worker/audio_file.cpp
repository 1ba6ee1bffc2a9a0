// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/audio_file.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <new>
#include <optional>
#include <span>
#include <string>

#include <fmt/format.h>

#include "core/message_ids.hpp"
#include "services/media/worker/codecs.hpp"
#include "services/media/worker/file_end.hpp"

namespace kadenza::services::media {
namespace {

using core::AudioFormat;
using core::Errc;

/// Any codec that has a decoder here.
constexpr auto kAnyCodec = AV_CODEC_ID_NONE;

/// What FFmpeg allocates and hands to its FLAC parser at a time. Its own 1 KiB makes a song take 1.7 times as
/// long; more gains nothing, and slows down silence, of which thousands of frames fit in.
constexpr int kFlacReadBytes = 8 * 1024;

constexpr std::int64_t kTimestampMax = std::int64_t{1} << 60;

/// Headers may count the encoder's padding or not: about two frames.
constexpr double kSlackSeconds = 0.12;
/// Around one corrupt spot, FFmpeg's parser gives no duration to up to ten FLAC frames, its look-ahead. The
/// frames' checksums and the analysis report the damage.
constexpr double kFlacGapSeconds = 1.1;

struct CodecFormat {
  Container container;
  AVCodecID codec;
  AudioFormat format;
};
constexpr std::array kCodecFormats{
    CodecFormat{Container::kMpeg, AV_CODEC_ID_MP3, AudioFormat::kMp3},
    CodecFormat{Container::kFlac, AV_CODEC_ID_FLAC, AudioFormat::kFlac},
    CodecFormat{Container::kOgg, AV_CODEC_ID_VORBIS, AudioFormat::kVorbis},
    CodecFormat{Container::kOgg, AV_CODEC_ID_OPUS, AudioFormat::kOpus},
    CodecFormat{Container::kMp4, AV_CODEC_ID_AAC, AudioFormat::kAac},
    CodecFormat{Container::kMp4, AV_CODEC_ID_ALAC, AudioFormat::kAlac},
    CodecFormat{Container::kMp4, AV_CODEC_ID_FLAC, AudioFormat::kMp4Flac},
    CodecFormat{Container::kMp4, AV_CODEC_ID_OPUS, AudioFormat::kMp4Opus},
    CodecFormat{Container::kMp4, kAnyCodec, AudioFormat::kMp4},
    CodecFormat{Container::kOgg, AV_CODEC_ID_FLAC, AudioFormat::kOggFlac},
    CodecFormat{Container::kWav, kAnyCodec, AudioFormat::kWav},
    CodecFormat{Container::kAiff, kAnyCodec, AudioFormat::kAiff},
    CodecFormat{Container::kMp2, kAnyCodec, AudioFormat::kMp2},
    CodecFormat{Container::kAdts, kAnyCodec, AudioFormat::kAdts},
    CodecFormat{Container::kWavPack, kAnyCodec, AudioFormat::kWavPack},
    CodecFormat{Container::kApe, kAnyCodec, AudioFormat::kApe},
    CodecFormat{Container::kAsf, kAnyCodec, AudioFormat::kWma},
    CodecFormat{Container::kMusepack7, kAnyCodec, AudioFormat::kMusepack},
    CodecFormat{Container::kMusepack8, kAnyCodec, AudioFormat::kMusepack},
    CodecFormat{Container::kDsf, kAnyCodec, AudioFormat::kDsf},
    CodecFormat{Container::kWebM, kAnyCodec, AudioFormat::kWebM},
    CodecFormat{Container::kMatroska, kAnyCodec, AudioFormat::kMatroska},
};

bool is_pcm(AVCodecID codec) {
  return codec >= AV_CODEC_ID_FIRST_AUDIO && codec < AV_CODEC_ID_ADPCM_IMA_QT;
}

std::optional<AudioFormat> format_of(Container container, AVCodecID codec) {
  if (find_audio_decoder(codec) == nullptr) return std::nullopt;
  for (const auto& known : kCodecFormats) {
    if (known.container == container && (known.codec == codec || known.codec == kAnyCodec))
      return known.format;
  }
  return std::nullopt;
}

std::unexpected<core::Error> missing_from_ffmpeg(const char* format) {
  return core::fail(
      Errc::kUnsupportedMedia,
      core::message(core::message_ids::kDecoderNotAvailable,
                    "this node's FFmpeg cannot decode {}; install a complete build of FFmpeg, or use "
                    "another node",
                    format));
}

/// Ogg marks its last page (RFC 3533, section 6); a file without that page, whole, was cut.
bool has_last_ogg_page(FileSource& source) {
  constexpr std::size_t kHeaderBytes = 27;
  constexpr std::size_t kPageBytesMax = kHeaderBytes + 255 + 255 * 255;
  constexpr std::array<std::uint8_t, 4> kCapture{'O', 'g', 'g', 'S'};
  constexpr unsigned kLastPage = 4;
  std::vector<std::uint8_t> tail(std::min<std::uint64_t>(2 * kPageBytesMax, source.size()));
  tail.resize(source.read(source.size() - tail.size(), tail));
  const auto found = std::find_end(tail.begin(), tail.end(), kCapture.begin(), kCapture.end());
  const std::span page(found, tail.end());
  if (page.size() < kHeaderBytes || (page[5] & kLastPage) == 0) return false;
  const std::size_t segments = page[26];
  std::size_t length = kHeaderBytes + segments;
  for (std::size_t i = 0; i < segments && kHeaderBytes + i < page.size(); ++i)
    length += page[kHeaderBytes + i];
  return length <= page.size();
}

/// FFmpeg gives no duration to a FLAC frame that takes its sample rate from STREAMINFO. Returns the block
/// size in the header of such a frame (RFC 9639, section 9.1), and 0 for anything else.
int missing_flac_duration(std::span<const std::uint8_t> frame) {
  if (frame.size() < 5 || frame[0] != 0xFF || (frame[1] & 0xFEU) != 0xF8 || (frame[2] & 0x0FU) != 0) return 0;
  const int code = frame[2] >> 4;
  if (code == 0) return 0;
  if (code == 1) return 192;
  if (code <= 5) return 144 << code;
  if (code >= 8) return 1 << code;
  // Other sizes follow the frame number, whose length is coded as in UTF-8.
  const std::size_t at = 4 + static_cast<std::size_t>(std::max(std::countl_one(frame[4]), 1));
  if (frame.size() < at + 2) return 0;
  return 1 + (code == 6 ? frame[at] : frame[at] << 8 | frame[at + 1]);
}

/// Files may name other files (MP4 data references): none is ever opened.
int refuse_to_open(AVFormatContext*, AVIOContext**, const char*, int, AVDictionary**) {
  return AVERROR(EACCES);
}

}  // namespace

AudioFile::AudioFile(FileSource& source, Container container)
    : source_(source),
      container_(container),
      input_(source, container == Container::kFlac || container == Container::kAdts) {}

core::Result<std::unique_ptr<AudioFile>> AudioFile::open(FileSource& source, Container container,
                                                         bool uncut) {
  std::unique_ptr<AudioFile> file(new AudioFile(source, container));
  KADENZA_TRY_VOID(file->open_container(uncut));
  KADENZA_TRY_VOID(file->choose_stream());
  return file;
}

core::Result<void> AudioFile::open_container(bool uncut) {
  const auto* const demuxer = demuxer_of(container_);
  if (demuxer == nullptr) return missing_from_ffmpeg(demuxer_name(container_));
  auto* context = avformat_alloc_context();
  if (context == nullptr) throw std::bad_alloc();
  context->pb = input_.context();
  context->flags |= AVFMT_FLAG_CUSTOM_IO | AVFMT_FLAG_BITEXACT;
  context->io_open = refuse_to_open;
  context->error_recognition = AV_EF_CRCCHECK;
  context->max_streams = 16;
  context->format_whitelist = av_strdup(demuxer->name);
  AVDictionary* options = nullptr;
  av_dict_set_int(&options, "raw_packet_size", kFlacReadBytes, 0);
  if (uncut) av_dict_set_int(&options, "ignore_editlist", 1, 0);
  if (is_streamed_wav(source_)) av_dict_set_int(&options, "ignore_length", 1, 0);
  const int opened = avformat_open_input(&context, nullptr, demuxer, &options);
  av_dict_free(&options);
  context_.reset(opened < 0 ? nullptr : context);
  if (opened < 0)
    return media_failure(
        opened, core::message("file_headers_corrupt", "the file is truncated, or its headers are corrupt"));
  // FFmpeg's MP3 demuxer goes on to sum up the whole file when it finds no Xing header to check by the sum.
  context->pb->update_checksum = nullptr;
  return {};
}

bool AudioFile::is_encrypted() const {
  const auto tag = stream_->codecpar->codec_tag;
  if (tag == MKTAG('e', 'n', 'c', 'a') || tag == MKTAG('d', 'r', 'm', 's')) return true;
#if LIBAVCODEC_VERSION_MAJOR >= 61
  return av_packet_side_data_get(stream_->codecpar->coded_side_data, stream_->codecpar->nb_coded_side_data,
                                 AV_PKT_DATA_ENCRYPTION_INIT_INFO) != nullptr;
#else
  return av_stream_get_side_data(stream_, AV_PKT_DATA_ENCRYPTION_INIT_INFO, nullptr) != nullptr;
#endif
}

core::Result<void> AudioFile::choose_stream() {
  for (unsigned i = 0; i < context_->nb_streams; ++i) {
    auto* const stream = context_->streams[i];
    const auto type = stream->codecpar->codec_type;
    if (type == AVMEDIA_TYPE_VIDEO && (stream->disposition & AV_DISPOSITION_ATTACHED_PIC) == 0)
      return core::fail(
          Errc::kUnsupportedMedia,
          core::message("video_not_supported", "the file contains video; only audio files are supported"));
    if (type == AVMEDIA_TYPE_AUDIO && stream_ == nullptr) stream_ = stream;
    stream->discard = stream == stream_ ? AVDISCARD_DEFAULT : AVDISCARD_ALL;
  }
  if (stream_ == nullptr)
    return core::fail(Errc::kUnsupportedMedia,
                      core::message("audio_stream_missing", "there is no audio in the file"));
  if (is_encrypted())
    return core::fail(Errc::kUnsupportedMedia,
                      core::message("file_encrypted", "the file is encrypted (copy protection)"));
  // ASF counts its buffering time in; its size tells whether it is whole.
  if (stream_->duration != AV_NOPTS_VALUE && container_ != Container::kAsf)
    duration_announced_ = std::max<std::int64_t>(stream_->duration, 0);
  find_stream_parameters();
  if (is_decoder_missing(stream_->codecpar->codec_id))
    return missing_from_ffmpeg(avcodec_get_name(stream_->codecpar->codec_id));
  const auto format = format_of(container_, stream_->codecpar->codec_id);
  if (!format) {
    return core::fail(
        Errc::kUnsupportedMedia,
        core::message("codec_unsupported", "the audio codec {} is not supported in this container format",
                      avcodec_get_name(stream_->codecpar->codec_id)));
  }
  format_ = *format;
  return {};
}

/// In many containers FFmpeg knows the codec, or how long a packet lasts, only after it has decoded one.
void AudioFile::find_stream_parameters() {
  const auto codec = stream_->codecpar->codec_id;
  if (container_ == Container::kMpeg || container_ == Container::kFlac || container_ == Container::kOgg ||
      is_pcm(codec) || find_audio_decoder(codec) == nullptr)
    return;
  std::string allowed;
  for (const auto* decoder : audio_decoders()) allowed.append(decoder->name).push_back(',');
  context_->codec_whitelist = av_strdup(allowed.c_str());
  avformat_find_stream_info(context_.get(), nullptr);  // a failure shows again when the packets are read
}

bool AudioFile::is_lossless() const noexcept {
  return (avcodec_descriptor_get(stream_->codecpar->codec_id)->props & AV_CODEC_PROP_LOSSLESS) != 0;
}

core::Result<bool> AudioFile::next(AVPacket& packet) {
  for (;;) {
    av_packet_unref(&packet);
    const int read = av_read_frame(context_.get(), &packet);
    if (read == AVERROR_EOF) return false;
    if (read < 0)
      return media_failure(
          read, core::message("audio_stream_truncated", "the file is truncated or corrupt after {} s",
                              in_tenths(seconds_read())));
    if (packet.stream_index != stream_->index) continue;
    if (container_ == Container::kFlac && packet.duration == 0)
      packet.duration = missing_flac_duration({packet.data, static_cast<std::size_t>(packet.size)});
    account(packet);
    return true;
  }
}

void AudioFile::account(const AVPacket& packet) {
  // In an Ogg file of one page, FFmpeg reports a negative length as an unsigned 32-bit number.
  const std::int64_t duration = packet.duration > 0 && packet.duration <= INT32_MAX ? packet.duration : 0;
  duration_read_ += duration;
  const bool has_timestamps = container_ == Container::kOgg || container_ == Container::kMp4 ||
                              container_ == Container::kAsf || container_ == Container::kApe ||
                              container_ == Container::kWebM || container_ == Container::kMatroska;
  if (has_timestamps && packet.pts > -kTimestampMax && packet.pts < kTimestampMax) {
    // Packets do not all know how long they last; where the next one begins tells.
    if (!first_time_) first_time_ = packet.pts;
    duration_read_ = std::max(duration_read_, packet.pts + duration - *first_time_);
  }
  if (container_ == Container::kApe) {  // only the header knows how long the last frame is
    const auto* const last = avformat_index_get_entry(stream_, avformat_index_get_entries_count(stream_) - 1);
    if (last != nullptr && packet.pts == last->timestamp) duration_read_ = duration_announced_;
  }
  reached_end_ = packet.pts > 0 && packet.pts < kTimestampMax && packet.pts + duration >= duration_announced_;
  bytes_read_ += static_cast<std::uint64_t>(packet.size);
  last_packet_cut_ = (packet.flags & AV_PKT_FLAG_CORRUPT) != 0;

  std::size_t length = 0;
  const auto* const skip = av_packet_get_side_data(&packet, AV_PKT_DATA_SKIP_SAMPLES, &length);
  if (skip == nullptr || length < 8) return;
  for (const auto* word : {skip, skip + 4})
    samples_trimmed_ += word[0] | word[1] << 8 | word[2] << 16 | static_cast<std::int64_t>(word[3]) << 24;
}

double AudioFile::seconds_read() const noexcept {
  return static_cast<double>(duration_read_) * av_q2d(stream_->time_base);
}

core::Result<void> AudioFile::check_complete() const {
  const auto announced = static_cast<double>(duration_announced_) * av_q2d(stream_->time_base);
  const auto cut = [](const core::Message& what) {
    return core::fail(Errc::kDamagedMedia,
                      core::message("file_truncated", "the file is truncated or corrupt: {}", what));
  };
  if (is_streamed_wav(source_)) return {};
  // Editors cut MPEG audio at any byte, and trim silence without updating the header.
  const bool mpeg =
      container_ == Container::kMpeg || container_ == Container::kMp2 || container_ == Container::kAdts;
  double slack = mpeg ? std::clamp(announced * 0.05, kSlackSeconds, 3.0) : kSlackSeconds;
  if (container_ == Container::kFlac && reached_end_) slack = kFlacGapSeconds;
  if (announced > seconds_read() + slack)
    return cut(core::message("audio_shorter_than_declared",
                             "its declared duration is {} s, but it has only {} s", in_tenths(announced),
                             in_tenths(seconds_read())));
  if (last_packet_cut_ && !mpeg)
    return cut(core::message("last_packet_incomplete", "its last audio packet is incomplete"));
  if (promises_more(source_, container_)) return cut(core::message("file_end_missing", "its end is missing"));
  if (container_ == Container::kOgg && !has_last_ogg_page(source_))
    return cut(core::message("file_end_missing", "its end is missing"));
  return {};
}

std::optional<core::Message> AudioFile::length_warning() const {
  const auto announced = static_cast<double>(duration_announced_) * av_q2d(stream_->time_base);
  if (announced <= seconds_read() + kSlackSeconds || is_streamed_wav(source_)) return std::nullopt;
  return core::message("audio_duration_mismatch", "the file states {} s but has {} s of audio",
                       in_tenths(announced), in_tenths(seconds_read()));
}

core::AudioProperties AudioFile::properties(const AVCodecContext& decoder) const {
  core::AudioProperties properties;
  properties.format = format_;
  properties.sample_rate = static_cast<std::uint32_t>(std::max(decoder.sample_rate, 0));
  if (format_ == AudioFormat::kDsf) {  // FFmpeg counts bytes of eight 1-bit samples
    properties.sample_rate *= 8;
    properties.bits_per_sample = 1;
  }
  properties.channels = static_cast<std::uint8_t>(std::clamp(decoder.ch_layout.nb_channels, 0, 255));
  const auto trimmed = stream_->codecpar->sample_rate > 0
                           ? static_cast<double>(samples_trimmed_) / stream_->codecpar->sample_rate
                           : 0;
  const auto seconds = std::max(seconds_read() - trimmed, 0.0);
  properties.duration = std::chrono::milliseconds(std::llround(seconds * 1000));
  if (seconds > 0) {
    const auto rate = static_cast<double>(bytes_read_) * 8 / seconds;
    properties.bit_rate = static_cast<std::uint32_t>(std::min(rate, 4e9));
  }
  if (is_lossless()) {
    const int bits = std::max(decoder.bits_per_raw_sample, av_get_bits_per_sample(decoder.codec_id));
    properties.bits_per_sample = static_cast<std::uint8_t>(std::clamp(bits, 0, 255));
  }
  return properties;
}

}  // namespace kadenza::services::media
