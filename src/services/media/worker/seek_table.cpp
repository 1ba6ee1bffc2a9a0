// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <new>
#include <numeric>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "services/media/worker/decoder.hpp"
#include "services/media/worker/jobs.hpp"

namespace kadenza::services::media {
namespace {

using core::SeekTable;

std::unexpected<core::Error> no_seek_table() {
  return core::fail(core::Errc::kUnsupportedMedia, "the file cannot be indexed");
}

std::uint64_t little_endian_number(std::span<const std::uint8_t> bytes) {
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i) number |= std::uint64_t{bytes[i]} << (8 * i);
  return number;
}

/// Takes a point every quarter of a second, and thins them out when a long recording reaches the limit.
class PointList {
 public:
  explicit PointList(SeekTable& table) : points_(table.points), spacing_(table.sample_rate / 4) {}

  bool wants(std::uint64_t sample) const {
    return points_.empty() || sample >= points_.back().sample + spacing_;
  }
  void add(SeekTable::Point point) {
    if (points_.size() == SeekTable::kPointsMax) {
      for (std::size_t i = 0; 2 * i < points_.size(); ++i) points_[i] = points_[2 * i];
      points_.resize(points_.size() / 2);
      spacing_ *= 2;
    }
    points_.push_back(point);
  }

 private:
  std::vector<SeekTable::Point>& points_;
  std::uint64_t spacing_;
};

/// By the pages' granule positions (RFC 3533), since FFmpeg does not tell which pages begin with a packet.
core::Result<void> index_ogg_pages(FileSource& source, unsigned header_packets, SeekTable& table) {
  constexpr std::size_t kHeaderBytes = 27;
  constexpr std::uint64_t kNoGranule = UINT64_MAX;
  PointList points(table);
  std::optional<std::uint64_t> serial;
  std::uint64_t granule = 0;
  for (std::array<std::uint8_t, kHeaderBytes + 255> bytes{};;) {
    const auto page = std::span(bytes).first(source.read(table.end, bytes));
    if (page.size() < kHeaderBytes || !std::ranges::starts_with(page, std::string_view("OggS"))) break;
    if (page.size() < kHeaderBytes + page[26]) break;
    const auto stream = little_endian_number(page.subspan(14, 4));
    if (serial.value_or(stream) != stream) return no_seek_table();  // chained or multiplexed
    serial = stream;
    const auto lacing = page.subspan(kHeaderBytes, page[26]);
    const bool continues_packet = (page[5] & 1U) != 0;
    if (header_packets > 0) {
      const auto ended = std::ranges::count_if(lacing, [](std::uint8_t size) { return size < 255; });
      if (ended > header_packets) return no_seek_table();
      header_packets -= static_cast<unsigned>(ended);
    } else if (!continues_packet && points.wants(granule)) {
      points.add({table.end, granule});
    }
    if (const auto position = little_endian_number(page.subspan(6, 8)); position != kNoGranule)
      granule = std::max(granule, position);
    table.end += std::accumulate(lacing.begin(), lacing.end(), kHeaderBytes + lacing.size());
  }
  table.samples = granule - std::min(granule, table.delay);
  return {};
}

/// An edit list gives the length only in milliseconds, and FFmpeg applies only the delay of an iTunSMPB tag.
std::uint64_t exact_aac_length(FileSource& source, const SeekTable& table) {
  const auto file = AudioFile::open(source, Container::kMp4, true);
  if (!file) return table.samples;
  if (const auto* tag = av_dict_get((*file)->metadata(), "iTunSMPB", nullptr, 0)) {
    char* text = tag->value;
    std::uint64_t fourth = 0;
    for (int i = 0; i < 4; ++i) fourth = std::strtoull(text, &text, 16);
    if (fourth > 0) return std::min(table.samples, fourth);
  }
  const AVStream& stream = (*file)->stream();
  const auto all = av_rescale_q(stream.duration, stream.time_base, {1, static_cast<int>(table.sample_rate)});
  const std::uint64_t music = static_cast<std::uint64_t>(all) - table.delay;
  const bool was_rounded =
      std::max(music, table.samples) - std::min(music, table.samples) < table.sample_rate / 500;
  return was_rounded ? music : table.samples;
}

/// Whether the file has the packet where FFmpeg says, which its parsers do not promise.
bool is_in_place(FileSource& source, const AVPacket& packet) {
  std::array<std::uint8_t, 16> stored{};
  const auto start = std::span(packet.data, std::min<std::size_t>(packet.size, stored.size()));
  return packet.pos >= 0 && source.read(static_cast<std::uint64_t>(packet.pos), stored) >= start.size() &&
         std::ranges::starts_with(stored, start);
}

/// `packet` is the file's first.
core::Result<void> index_packets(FileSource& source, AudioFile& file, AVPacket& packet, SeekTable& table) {
  const bool is_aac = file.format() == core::AudioFormat::kAac;
  const auto samples_in = [&](std::int64_t ticks) {
    return static_cast<std::uint64_t>(av_rescale_q(std::max<std::int64_t>(ticks, 0), file.stream().time_base,
                                                   {1, static_cast<int>(table.sample_rate)}));
  };
  if (is_aac && packet.pts != AV_NOPTS_VALUE) table.delay = samples_in(-packet.pts);
  PointList points(table);
  std::uint64_t sample = 0, padding = 0, trimmed = 0;
  for (bool more = true; more;) {
    const auto offset = static_cast<std::uint64_t>(packet.pos);
    // A damaged FLAC frame has no duration, but the next has its number.
    if (file.format() == core::AudioFormat::kFlac && packet.pts > 0 && !table.points.empty())
      sample = std::max(sample, samples_in(packet.pts));
    if (points.wants(sample) && offset >= table.end && is_in_place(source, packet))
      points.add({offset, sample});
    if (table.points.empty()) return no_seek_table();
    if (is_aac) {
      if (offset < table.end || offset > source.size() || table.packets.size() + 2 > SeekTable::kPacketsMax)
        return no_seek_table();
      if (offset > table.end && sample > 0)
        table.packets.push_back(-static_cast<std::int32_t>(offset - table.end));
      table.packets.push_back(packet.size);
    }
    std::size_t length = 0;
    if (const auto* skip = av_packet_get_side_data(&packet, AV_PKT_DATA_SKIP_SAMPLES, &length);
        skip && length >= 8) {
      if (sample == 0) table.delay = std::max(table.delay, little_endian_number({skip, 4}));
      padding += little_endian_number({skip + 4, 4});
    }
    if (packet.pos >= 0) table.end = std::max(table.end, offset + static_cast<std::uint64_t>(packet.size));
    // A container may shorten an AAC packet to mark its padding, but the decoder returns all of it.
    const std::uint64_t stated = samples_in(packet.duration);
    sample += is_aac ? table.packet_samples : stated;
    trimmed = is_aac ? table.packet_samples - std::min<std::uint64_t>(stated, table.packet_samples) : 0;
    KADENZA_TRY(more, file.next(packet));
  }
  table.samples = sample - std::min(sample, table.delay + std::max(padding, trimmed));
  if (is_aac) table.samples = exact_aac_length(source, table);
  return {};
}

}  // namespace

core::Result<SeekTable> seek_table(FileSource& source) {
  KADENZA_TRY(const auto container, recognise(source));
  KADENZA_TRY(const auto file, AudioFile::open(source, container));
  if (!core::has_seek_table(file->format())) return no_seek_table();
  const Packet packet(av_packet_alloc());
  if (!packet) throw std::bad_alloc();
  KADENZA_TRY(const bool has_audio, file->next(*packet));
  if (!has_audio) return no_seek_table();

  // Only a decoder knows the rate of an MP3, and the length of an AAC packet.
  KADENZA_TRY(auto decoder, Decoder::open(*file, false));
  decoder.decode(packet.get(), [](const AVFrame&) {});
  const AVCodecContext& codec = decoder.context();
  if (codec.sample_rate <= 0) return no_seek_table();
  AVCodecParameters& parameters = *file->stream().codecpar;
  if (parameters.sample_rate == 0) parameters.sample_rate = codec.sample_rate;  // for the padding of an MP3

  SeekTable table;
  table.sample_rate = static_cast<std::uint32_t>(codec.sample_rate);
  table.channels = static_cast<std::uint32_t>(codec.ch_layout.nb_channels);
  table.config.assign_range(
      std::span(parameters.extradata, static_cast<std::size_t>(parameters.extradata_size)));
  if (file->format() == core::AudioFormat::kAac)
    table.packet_samples = static_cast<std::uint32_t>(codec.frame_size);
  if (container == Container::kOgg) {
    const bool is_opus = file->format() == core::AudioFormat::kOpus;
    if (is_opus && table.config.size() >= 12)
      table.delay = little_endian_number(std::span(table.config).subspan(10, 2));
    KADENZA_TRY_VOID(index_ogg_pages(source, is_opus ? 2 : 3, table));
  } else {
    KADENZA_TRY_VOID(index_packets(source, *file, *packet, table));
  }
  table.end = std::min(table.end, source.size());
  if (!SeekTable::decode(table.encode())) return no_seek_table();  // beyond a limit
  return table;
}

}  // namespace kadenza::services::media
