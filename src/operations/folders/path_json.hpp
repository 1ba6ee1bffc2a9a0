// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base32.hpp"

/// A path may have any bytes, so JSON carries it in base32.
namespace kadenza::operations {

inline std::string path_in_base32(std::string_view path) {
  return core::base32_encode(std::vector<std::uint8_t>(path.begin(), path.end()));
}

inline std::optional<std::string> path_from_base32(std::string_view text) {
  std::vector<std::uint8_t> raw(text.size() * 5 / 8);
  if (!core::base32_decode(text, raw)) return std::nullopt;
  return std::string(raw.begin(), raw.end());
}

}  // namespace kadenza::operations
