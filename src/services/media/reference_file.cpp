// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/reference_file.hpp"

#include <string_view>

namespace kadenza::services::media {

std::vector<std::uint8_t> reference_file() {
  constexpr std::uint32_t kRate = 8000;
  constexpr std::uint32_t kDataBytes = kRate * 2;
  std::vector<std::uint8_t> file;
  const auto text = [&file](std::string_view value) {
    for (const char c : value) file.push_back(static_cast<std::uint8_t>(c));
  };
  const auto number = [&file](std::uint32_t value, unsigned bytes) {
    for (unsigned i = 0; i < bytes; ++i) file.push_back(static_cast<std::uint8_t>(value >> (8 * i)));
  };
  text("RIFF");
  number(36 + kDataBytes, 4);
  text("WAVEfmt ");
  number(16, 4);  // chunk size
  number(1, 2);   // PCM
  number(1, 2);   // channels
  number(kRate, 4);
  number(kRate * 2, 4);  // bytes per second
  number(2, 2);          // bytes per frame
  number(16, 2);         // bits per sample
  text("data");
  number(kDataBytes, 4);
  file.resize(file.size() + kDataBytes);
  return file;
}

}  // namespace kadenza::services::media
