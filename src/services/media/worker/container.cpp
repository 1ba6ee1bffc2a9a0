// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/container.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <vector>

namespace kadenza::services::media {
namespace {

/// How far the first MPEG frame may lie behind the tags; nearly always it follows them at once.
constexpr std::array<std::uint64_t, 2> kSearchBytes{8 * 1024, 256 * 1024};
constexpr int kFramesNeeded = 3;  ///< fewer only when the file ends with them

std::string_view text_at(FileSource& source, std::uint64_t offset, std::span<std::uint8_t> buffer) {
  return {reinterpret_cast<const char*>(buffer.data()), source.read(offset, buffer)};
}

/// Where the content starts behind any ID3v2 tags (ID3v2.4, section 3.1).
std::uint64_t skip_id3(FileSource& source) {
  std::uint64_t offset = 0;
  std::array<std::uint8_t, 10> head{};
  while (source.read(offset, head) == head.size() && head[0] == 'I' && head[1] == 'D' && head[2] == '3') {
    const auto size =
        (head[6] & 0x7Fu) << 21 | (head[7] & 0x7Fu) << 14 | (head[8] & 0x7Fu) << 7 | (head[9] & 0x7Fu);
    const bool has_footer = (head[5] & 0x10) != 0;
    offset += head.size() + size + (has_footer ? head.size() : 0);
  }
  return offset;
}

/// Length in bytes of the MPEG layer II or III frame that starts with this header; 0 when it is none.
std::size_t mpeg_frame_bytes(std::span<const std::uint8_t, 4> header) noexcept {
  // ISO/IEC 11172-3, 2.4.2.3, and 13818-3; kbit/s of layer III.
  constexpr std::array<std::uint16_t, 15> kRates1{0,   32,  40,  48,  56,  64,  80, 96,
                                                  112, 128, 160, 192, 224, 256, 320};
  constexpr std::array<std::uint16_t, 15> kRates2{0,  8,  16, 24,  32,  40,  48, 56,
                                                  64, 80, 96, 112, 128, 144, 160};
  constexpr std::array<std::uint16_t, 15> kLayer2Rates1{0,   32,  48,  56,  64,  80,  96, 112,
                                                        128, 160, 192, 224, 256, 320, 384};
  constexpr std::array<std::uint32_t, 3> kSampleRates{44'100, 48'000, 32'000};
  const unsigned version = header[1] >> 3 & 3;  // 0: MPEG 2.5, 2: MPEG 2, 3: MPEG 1
  const unsigned layer = header[1] >> 1 & 3;    // 1: layer III, 2: layer II
  const unsigned rate = header[2] >> 4;
  const unsigned frequency = header[2] >> 2 & 3;
  if (header[0] != 0xFF || (header[1] & 0xE0) != 0xE0 || version == 1 || (layer != 1 && layer != 2) ||
      rate == 0 || rate == 15 || frequency == 3) {
    return 0;
  }
  const bool first_version = version == 3;
  const auto bits = (!first_version ? kRates2 : layer == 2 ? kLayer2Rates1 : kRates1)[rate] * 1000u;
  const auto samples_per_second = kSampleRates[frequency] >> (first_version ? 0 : version == 2 ? 1 : 2);
  const unsigned padding = header[2] >> 1 & 1;
  return (first_version || layer == 2 ? 144u : 72u) * bits / samples_per_second + padding;
}

/// The same for ADTS (ISO/IEC 13818-7, 6.2), whose layer is 0.
std::size_t adts_frame_bytes(std::span<const std::uint8_t> header) {
  if (header.size() < 7 || header[0] != 0xFF || (header[1] & 0xF6) != 0xF0) return 0;
  const std::size_t length = (header[3] & 3u) << 11 | header[4] << 3 | header[5] >> 5;
  return length < 7 ? 0 : length;
}

bool same_stream(std::span<const std::uint8_t> a, std::span<const std::uint8_t> b) {
  return a[1] == b[1] && (a[2] & 0x0C) == (b[2] & 0x0C);  // version, layer, sample rate
}

/// `ends`: the file ends with these bytes.
bool has_frames_at(std::span<const std::uint8_t> bytes, std::size_t at, bool ends) {
  const auto first = bytes.subspan(at);
  for (int frames = 0; frames < kFramesNeeded; ++frames) {
    if (at + 4 > bytes.size()) return ends && frames > 0 && (at == bytes.size() || (first[1] & 6) == 2);
    const auto header = bytes.subspan(at).first<4>();
    const auto length = std::max(mpeg_frame_bytes(header), adts_frame_bytes(bytes.subspan(at)));
    if (length == 0 || !same_stream(first, header)) return false;
    at += length;
  }
  return true;
}

std::optional<Container> find_mpeg_frames(FileSource& source, std::uint64_t offset) {
  if (offset >= source.size()) return std::nullopt;
  for (const auto length : kSearchBytes) {
    std::vector<std::uint8_t> bytes(std::min(length, source.size() - offset));
    bytes.resize(source.read(offset, bytes));
    const bool ends = offset + bytes.size() >= source.size();
    for (std::size_t at = 0; at + 4 <= bytes.size(); ++at) {
      if (bytes[at] != 0xFF || !has_frames_at(bytes, at, ends)) continue;
      const unsigned layer = bytes[at + 1] >> 1 & 3;
      return layer == 1 ? Container::kMpeg : layer == 2 ? Container::kMp2 : Container::kAdts;
    }
  }
  return std::nullopt;
}

}  // namespace

core::Result<Container> recognise(FileSource& source) {
  if (source.size() == 0)
    return core::fail(core::Errc::kUnsupportedMedia, core::message("file_empty", "the file is empty"));
  const auto content = skip_id3(source);
  std::array<std::uint8_t, 12> buffer{};
  const auto head = text_at(source, content, buffer);
  const auto kind = head.size() == buffer.size() ? head.substr(8) : std::string_view{};
  if (head.starts_with("fLaC")) return Container::kFlac;
  if (head.starts_with("OggS")) return Container::kOgg;
  if ((head.starts_with("RIFF") || head.starts_with("RF64")) && kind == "WAVE") return Container::kWav;
  if (head.starts_with("FORM") && (kind == "AIFF" || kind == "AIFC")) return Container::kAiff;
  if (head.size() >= 8 && head.substr(4, 4) == "ftyp") return Container::kMp4;
  if (head.starts_with("wvpk")) return Container::kWavPack;
  if (head.starts_with("MAC ")) return Container::kApe;
  if (head.starts_with("MP+")) return Container::kMusepack7;
  if (head.starts_with("MPCK")) return Container::kMusepack8;
  if (head.starts_with("DSD ")) return Container::kDsf;
  if (head.starts_with("\x30\x26\xB2\x75\x8E\x66\xCF\x11")) return Container::kAsf;
  if (head.starts_with("\x1A\x45\xDF\xA3")) {
    std::array<std::uint8_t, 64> ebml{};
    return text_at(source, content, ebml).contains("webm") ? Container::kWebM : Container::kMatroska;
  }
  // Films in these containers hold runs of MPEG audio frames.
  const bool film = kind == "AVI " || head.starts_with(std::string_view("\0\0\1\xBA", 4));
  if (const auto found = film ? std::nullopt : find_mpeg_frames(source, content)) return *found;
  return core::fail(
      core::Errc::kUnsupportedMedia,
      core::message(
          "audio_format_unsupported",
          "the file is not in a supported audio format: MP3, FLAC, Ogg Vorbis, Opus, M4A (AAC or ALAC), WAV, "
          "AIFF, WavPack, APE, WMA, Musepack, DSF, MP2, AAC, Ogg FLAC, WebM, Matroska"));
}

}  // namespace kadenza::services::media
