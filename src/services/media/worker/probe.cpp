// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <array>
#include <deque>
#include <memory>
#include <new>
#include <span>
#include <string_view>

#include <fmt/format.h>
#include <taglib/asffile.h>
#include <taglib/mpcfile.h>

extern "C" {
#include <libavutil/crc.h>
#include <libavutil/murmur3.h>
}

#include "core/lyrics.hpp"
#include "services/media/worker/decoder.hpp"
#include "services/media/worker/flac_checksum.hpp"
#include "services/media/worker/jobs.hpp"
#include "services/media/worker/stated_audio.hpp"
#include "services/media/worker/tag_stream.hpp"
#include "services/media/worker/tags.hpp"

namespace kadenza::services::media {
namespace {

/// Decoded at either end of a file.
constexpr double kEndSeconds = 5;
/// The last packets are kept until the end is reached, up to this much.
constexpr std::size_t kKeptBytesMax = 32u << 20;

/// The last seconds of a stream, as packets.
class Tail {
 public:
  /// Takes the packet's content.
  void push(AVPacket& packet, double seconds) {
    Packet kept = spare_ ? std::move(spare_) : Packet(av_packet_alloc());
    if (!kept) throw std::bad_alloc();
    bytes_ += static_cast<std::size_t>(packet.size);
    av_packet_move_ref(kept.get(), &packet);
    packets_.push_back({std::move(kept), seconds});
    while (packets_.size() > 1 &&
           (seconds - packets_.front().seconds > kEndSeconds || bytes_ > kKeptBytesMax)) {
      bytes_ -= static_cast<std::size_t>(packets_.front().packet->size);
      spare_ = std::move(packets_.front().packet);
      av_packet_unref(spare_.get());
      packets_.pop_front();
      is_whole_ = false;
    }
  }

  /// No packet was dropped since the first push.
  bool is_whole() const noexcept { return is_whole_; }

  template <class F>
  void for_each(F visit) const {
    for (const auto& kept : packets_) visit(*kept.packet);
  }

 private:
  struct Kept {
    Packet packet;
    double seconds;
  };
  std::deque<Kept> packets_;
  Packet spare_;
  std::size_t bytes_ = 0;
  bool is_whole_ = true;
};

/// Identifies the audio whatever its tags. It only has to tell honest files apart, so it is chosen for speed.
class Fingerprint {
 public:
  explicit Fingerprint(const AudioFile& file)
      : hash_(av_murmur3_alloc(), av_free), is_flac_(file.stream().codecpar->codec_id == AV_CODEC_ID_FLAC) {
    if (!hash_) throw std::bad_alloc();
    av_murmur3_init(hash_.get());
    // FLAC states the MD5 of its samples, which stays when a track is split or compressed again.
    std::ranges::copy(stated_md5(*file.stream().codecpar), stated_.bytes.begin());
    if (is_flac_) av_crc_init(crc_table_.data(), 0, 16, kFlacFramePolynomial, sizeof crc_table_);
  }

  void add(const AVPacket& packet) {
    // FFmpeg passes on an appended ID3v1 or APE tag behind the last frame of MPEG audio.
    std::string_view bytes(reinterpret_cast<const char*>(packet.data), static_cast<std::size_t>(packet.size));
    if (bytes.starts_with("TAG") || bytes.starts_with("APETAGEX")) return;
    av_murmur3_update(hash_.get(), packet.data, bytes.size());
    packets_.bytes += bytes.size();
    has_bad_inner_frame_ = packets_.has_bad_checksum;
    // A frame ends with its checksum, so that of the whole frame is zero.
    if (is_flac_ && av_crc(crc_table_.data(), 0, packet.data, bytes.size()) != 0)
      packets_.has_bad_checksum = true;
  }

  /// Sets the hashes of a probe that has its properties.
  void finish(const AVCodecParameters& codec, Probe& probe) {
    core::Digest digest;
    // The catalogue indexes the leading bytes. The last one tells this hash from an MD5.
    av_murmur3_final(hash_.get(), digest.bytes.data());
    digest.bytes.back() = 1;
    probe.stream = stated_ != core::Digest{} ? stated_ : digest;
    // The same packets sound different under a damaged header.
    const auto& format = probe.properties;
    const auto text = fmt::format("{} {} {} {} {}", digest.text(), avcodec_get_name(codec.codec_id),
                                  format.sample_rate, format.channels, format.bits_per_sample);
    av_murmur3_init(hash_.get());
    av_murmur3_update(hash_.get(), reinterpret_cast<const std::uint8_t*>(text.data()), text.size());
    // Taggers rewrite the headers of these three, which other checksums cover.
    if (!is_flac_ && codec.codec_id != AV_CODEC_ID_VORBIS && codec.codec_id != AV_CODEC_ID_OPUS &&
        codec.extradata_size > 0)
      av_murmur3_update(hash_.get(), codec.extradata, static_cast<std::size_t>(codec.extradata_size));
    av_murmur3_final(hash_.get(), packets_.hash.bytes.data());
    probe.packets = packets_;
    if (has_bad_inner_frame_)
      probe.warnings.push_back(core::message("audio_checksum_failed",
                                             "the file is damaged: part of its audio fails its checksum"));
  }

 private:
  static constexpr std::uint32_t kFlacFramePolynomial = 0x8005;

  std::unique_ptr<AVMurMur3, void (*)(void*)> hash_;
  const bool is_flac_;
  std::array<AVCRC, 1024> crc_table_{};
  PacketHash packets_;
  bool has_bad_inner_frame_ = false;  ///< the last packet also fails if a tag follows its frame
  core::Digest stated_;
};

/// Demuxes the whole file; decodes its first and last seconds.
core::Result<void> decode_ends(AudioFile& file, Decoder& decoder, Fingerprint& fingerprint) {
  const Packet packet(av_packet_alloc());
  if (!packet) throw std::bad_alloc();
  const auto ignore = [](const AVFrame&) {};
  Tail tail;
  for (;;) {
    const bool at_start = file.seconds_read() < kEndSeconds;
    KADENZA_TRY(const bool more, file.next(*packet));
    if (!more) break;
    fingerprint.add(*packet);
    if (at_start) {
      decoder.decode(packet.get(), ignore);
    } else {
      tail.push(*packet, file.seconds_read());
    }
  }
  if (!tail.is_whole()) decoder.restart();
  tail.for_each([&](const AVPacket& kept) { decoder.decode(&kept, ignore); });
  decoder.decode(nullptr, ignore);
  return {};
}

/// FFmpeg counts Musepack in whole packets, of up to 1.7 s each.
void shorten_to_musepack_header(FileSource& source, core::AudioProperties& properties) {
  TagStream stream(source);
  const TagLib::MPC::File file(&stream);
  const int stated = file.audioProperties() != nullptr ? file.audioProperties()->lengthInMilliseconds() : 0;
  if (stated > 0) properties.duration = std::min(properties.duration, std::chrono::milliseconds(stated));
}

/// ASF has the times at which packets begin, and a packet may last seconds. The header knows the end, but a
/// file that was cut or recorded from a stream has one that is far off.
void adjust_to_asf_header(FileSource& source, const Decoder& decoder, core::AudioProperties& properties) {
  constexpr std::chrono::seconds kPacketMax{3};
  TagStream stream(source);
  const TagLib::ASF::File file(&stream);
  const std::chrono::milliseconds stated(
      file.audioProperties() != nullptr ? file.audioProperties()->lengthInMilliseconds() : 0);
  if (stated.count() <= 0 || std::chrono::abs(stated - properties.duration) >= kPacketMax) return;
  // The last packet is not counted, and the decoder may hold back as much again.
  const std::chrono::duration<double> packet(decoder.longest_packet_seconds());
  if (stated > properties.duration + 2 * packet) return;
  properties.bit_rate = static_cast<std::uint32_t>(
      std::min<std::int64_t>(properties.bit_rate * properties.duration / stated, UINT32_MAX));
  properties.duration = stated;
}

/// A second audio stream, or samples past the length in the header, as a recorder leaves them in a crash.
bool may_have_unread_audio(const AudioFile& file, Container container, std::uint64_t size,
                           const Probe& probed) {
  constexpr std::uint64_t kTextTagBytes = 32U << 10U;
  const auto is_audio = [](const AVStream* stream) {
    return stream->codecpar->codec_type == AVMEDIA_TYPE_AUDIO;
  };
  if (std::ranges::count_if(std::span(file.context().streams, file.context().nb_streams), is_audio) > 1)
    return true;
  return (container == Container::kWav || container == Container::kAiff) &&
         size > probed.packets.bytes + (probed.cover ? probed.cover->bytes.size() : 0) + kTextTagBytes;
}

}  // namespace

core::Result<Probe> probe(FileSource& source) {
  KADENZA_TRY(const auto container, recognise(source));
  KADENZA_TRY(const auto file, AudioFile::open(source, container));
  KADENZA_TRY(auto decoder, Decoder::open(*file));
  Fingerprint fingerprint(*file);
  KADENZA_TRY_VOID(decode_ends(*file, decoder, fingerprint));
  KADENZA_TRY_VOID(file->check_complete());
  if (decoder.is_damaged()) {
    return core::fail(
        core::Errc::kDamagedMedia,
        core::message(
            "audio_packets_corrupt",
            "the audio in the file is corrupt: {} of {} packets at its start and end cannot be decoded",
            decoder.failures(), decoder.packets()));
  }
  Probe probed;
  probed.properties = file->properties(decoder.context());
  if (container == Container::kMusepack8) shorten_to_musepack_header(source, probed.properties);
  if (container == Container::kAsf) adjust_to_asf_header(source, decoder, probed.properties);
  fingerprint.finish(*file->stream().codecpar, probed);
  auto read = read_tags(source, container, file.get());
  probed.tags = std::move(read.tags);
  probed.legacy_text = read.legacy_text;
  probed.cover = std::move(read.cover.image);
  if (may_have_unread_audio(*file, container, source.size(), probed)) {
    probed.packets.hash = {};
    probed.warnings.push_back(core::message(
        "audio_partly_read",
        "the file may have audio that is not played: a second stream, or samples after its stated end"));
  }
  if (!read.cover.warning.empty()) probed.warnings.push_back(std::move(read.cover.warning));
  if (auto warning = file->length_warning()) probed.warnings.push_back(std::move(*warning));
  if (read.lyrics.size() <= core::kLyricsBytesMax) {
    probed.lyrics = std::move(read.lyrics);
  } else {
    probed.warnings.push_back(
        core::message("lyrics_too_large", "the lyrics are larger than {} KiB", core::kLyricsBytesMax / 1024));
  }
  return probed;
}

core::Result<rules::ingest::Inspection> inspect(const rules::ingest::Excerpts& excerpts) {
  FileSource source(excerpts);
  rules::ingest::Inspection inspection;
  const auto container = recognise(source);
  if (!container && !source.missing()) return std::unexpected(container.error());
  if (!source.missing()) {
    auto read = read_tags(source, *container, nullptr);
    inspection.tags = std::move(read.tags);
    inspection.legacy_text = read.legacy_text;
    inspection.has_cover = read.cover.image.has_value();
    if (read.cue_sheet.size() <= kLongTextBytesMax) inspection.cue_sheet = std::move(read.cue_sheet);
    inspection.lossless = looks_lossless(source, *container);
    if (!source.missing()) read_stated_audio(source, *container, inspection);
  }
  inspection.missing = source.missing();
  return inspection;
}

}  // namespace kadenza::services::media
