// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace kadenza::testing {

/// Splits a fuzzer's input at zero bytes. The last part takes the rest, and missing ones are empty.
template <std::size_t kCount>
std::array<std::string, kCount> split_input(const std::uint8_t* data, std::size_t size) {
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  std::array<std::string, kCount> parts;
  for (std::string& part : parts) {
    part = &part == &parts.back() ? rest : rest.substr(0, rest.find('\0'));
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  }
  return parts;
}

}  // namespace kadenza::testing
