// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/orientation.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <string_view>

namespace kadenza::services::media {
namespace {

constexpr std::string_view kExifPrefix("Exif\0\0", 6);

std::string_view exif_slice(std::string_view bytes, std::uint64_t at, std::uint64_t length) {
  return bytes.substr(std::min<std::uint64_t>(at, bytes.size()),
                      std::min<std::uint64_t>(length, bytes.size()));
}

/// 0 beyond the end.
std::uint64_t exif_number(std::string_view bytes, std::uint64_t at, std::size_t length, std::endian order) {
  const auto digits = exif_slice(bytes, at, length);
  std::uint64_t value = 0;
  for (std::size_t i = 0; digits.size() == length && i < length; ++i)
    value = value << 8U | static_cast<std::uint8_t>(digits[order == std::endian::big ? i : length - 1 - i]);
  return value;
}

std::string_view jpeg_exif(std::string_view file) {
  constexpr std::uint64_t kApp1 = 0xFFE1, kStartOfScan = 0xFFDA;
  for (std::uint64_t at = 2; at < file.size();) {
    const auto marker = exif_number(file, at, 2, std::endian::big);
    const auto length = exif_number(file, at + 2, 2, std::endian::big);
    if (marker < 0xFF00 || marker == kStartOfScan || length < 2) break;
    const auto segment = exif_slice(file, at + 4, length - 2);
    if (marker == kApp1 && segment.starts_with(kExifPrefix)) return segment;
    at += 2 + length;
  }
  return {};
}

std::string_view png_exif(std::string_view file) {
  for (std::uint64_t at = 8; at < file.size();) {
    const auto length = exif_number(file, at, 4, std::endian::big);
    if (exif_slice(file, at + 4, 4) == "eXIf") return exif_slice(file, at + 8, length);
    at += 12 + length;
  }
  return {};
}

std::string_view webp_exif(std::string_view file) {
  for (std::uint64_t at = 12; at < file.size();) {
    const auto length = exif_number(file, at + 4, 4, std::endian::little);
    if (exif_slice(file, at, 4) == "EXIF") return exif_slice(file, at + 8, length);
    at += 8 + length + length % 2;
  }
  return {};
}

/// The value of the tag Orientation in the first directory of a TIFF structure, or 0.
std::uint64_t tiff_orientation(std::string_view tiff) {
  constexpr std::uint64_t kOrientationTag = 0x112, kEntryBytes = 12;
  const auto order = tiff.starts_with("II") ? std::endian::little : std::endian::big;
  const auto directory = exif_number(tiff, 4, 4, order);
  const auto entries = exif_number(tiff, directory, 2, order);
  for (std::uint64_t i = 0; i < entries; ++i) {
    const auto entry = directory + 2 + i * kEntryBytes;
    if (exif_number(tiff, entry, 2, order) == kOrientationTag) return exif_number(tiff, entry + 8, 2, order);
  }
  return 0;
}

}  // namespace

Orientation exif_orientation(std::span<const std::uint8_t> picture) {
  constexpr std::array<Orientation, 9> kByValue{{{},
                                                 {},
                                                 {false, true, false},
                                                 {false, true, true},
                                                 {false, false, true},
                                                 {true, false, false},
                                                 {true, false, true},
                                                 {true, true, true},
                                                 {true, true, false}}};
  const std::string_view file(reinterpret_cast<const char*>(picture.data()), picture.size());
  std::string_view exif;
  if (file.starts_with("\xFF\xD8")) exif = jpeg_exif(file);
  if (file.starts_with("\x89PNG")) exif = png_exif(file);
  if (file.starts_with("RIFF")) exif = webp_exif(file);
  if (exif.starts_with(kExifPrefix)) exif.remove_prefix(kExifPrefix.size());
  const auto value = tiff_orientation(exif);
  return value < kByValue.size() ? kByValue[value] : Orientation();
}

}  // namespace kadenza::services::media
