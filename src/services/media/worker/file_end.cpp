// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/file_end.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <optional>
#include <span>
#include <string_view>

namespace kadenza::services::media {
namespace {

/// Of at most 8 bytes; those beyond the file's end count as zero.
std::uint64_t number_at(FileSource& source, std::uint64_t offset, std::size_t size, std::endian order) {
  std::array<std::uint8_t, 8> bytes{};
  if (offset < source.size()) source.read(offset, std::span(bytes).first(size));
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < size; ++i)
    value = value << 8 | bytes[order == std::endian::big ? i : size - 1 - i];
  return value;
}

bool has_text_at(FileSource& source, std::uint64_t offset, std::string_view text) {
  std::array<std::uint8_t, 8> bytes{};
  const auto size = source.read(offset, std::span(bytes).first(text.size()));
  return std::ranges::equal(std::span(bytes).first(size), text);
}

bool mp4_is_truncated(FileSource& source) {
  const auto end = content_end(source);
  for (std::uint64_t offset = 0; offset + 8 <= end;) {
    auto length = number_at(source, offset, 4, std::endian::big);
    if (length == 1) length = number_at(source, offset + 8, 8, std::endian::big);
    if (length == 0) return false;  // up to the end of the file
    if (length < 8 || length > source.size() - offset) return true;
    offset += length;
  }
  return false;
}

/// The end of a top-level EBML element (RFC 8794); none if its size is unknown, as in a live recording.
std::optional<std::uint64_t> ebml_end(FileSource& source, std::uint64_t offset) {
  constexpr std::size_t kIdBytes = 4;
  const auto first = static_cast<std::uint8_t>(number_at(source, offset + kIdBytes, 1, std::endian::big));
  if (first == 0) return std::nullopt;
  const auto width = static_cast<std::size_t>(std::countl_zero(first)) + 1;
  const std::uint64_t unknown = (std::uint64_t{1} << (7 * width)) - 1;
  const auto size = number_at(source, offset + kIdBytes, width, std::endian::big) & unknown;
  return size == unknown ? std::nullopt : std::optional(offset + kIdBytes + width + size);
}

}  // namespace

std::uint64_t content_end(FileSource& source) {
  constexpr std::uint64_t kId3v1Bytes = 128;
  constexpr std::uint64_t kApeFooterBytes = 32;
  auto end = source.size();
  if (end >= kId3v1Bytes && has_text_at(source, end - kId3v1Bytes, "TAG")) end -= kId3v1Bytes;
  if (end >= kApeFooterBytes && has_text_at(source, end - kApeFooterBytes, "APETAGEX")) {
    const auto footer = end - kApeFooterBytes;
    const bool has_header = number_at(source, footer + 20, 4, std::endian::little) >> 31 != 0;
    const auto size =
        number_at(source, footer + 12, 4, std::endian::little) + (has_header ? kApeFooterBytes : 0);
    if (size <= end) end -= size;
  }
  return end;
}

bool is_streamed_wav(FileSource& source) {
  const auto length = number_at(source, 4, 4, std::endian::little);
  // The placeholders: no audio, the largest number, or a header plus (almost) 2 GiB of audio.
  const auto header_plus = [length](std::uint64_t audio) { return length >= audio && length - audio <= 80; };
  return has_text_at(source, 0, "RIFF") &&
         (header_plus(0) || length == 0xFFFFFFFF || header_plus(0x7FFFF000) || header_plus(0x80000000));
}

bool promises_more(FileSource& source, Container container) {
  switch (container) {
    case Container::kWav:
    case Container::kAiff: {
      if (has_text_at(source, 0, "ID3")) return false;
      const auto length =
          number_at(source, 4, 4, container == Container::kAiff ? std::endian::big : std::endian::little);
      return length != 0xFFFFFFFF && length + 8 > source.size() + (length & 1);
    }
    case Container::kMp4:
      return mp4_is_truncated(source);
    case Container::kAsf: {
      const auto header = number_at(source, 16, 8, std::endian::little);
      return header + number_at(source, header + 16, 8, std::endian::little) > source.size();
    }
    case Container::kWebM:
    case Container::kMatroska: {
      const auto header = ebml_end(source, 0);
      return header && ebml_end(source, *header).value_or(0) > source.size();
    }
    default:
      return false;
  }
}

}  // namespace kadenza::services::media
