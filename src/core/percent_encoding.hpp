// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/text.hpp"

/// Percent-encoding (RFC 3986) of arbitrary bytes. A plus sign has no special meaning.
namespace kadenza::core {

/// Whether the byte needs no escape in any part of a URL.
constexpr bool is_unreserved(unsigned char byte) noexcept {
  return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') || (byte >= '0' && byte <= '9') ||
         byte == '-' || byte == '.' || byte == '_' || byte == '~';
}

/// Escapes every byte that `keep` rejects.
inline std::string percent_encoded(std::string_view text, bool (*keep)(unsigned char) = is_unreserved) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (keep(byte)) {
      encoded += c;
    } else {
      encoded += {'%', kDigits[byte >> 4U], kDigits[byte & 0xFU]};
    }
  }
  return encoded;
}

/// A percent sign without two hexadecimal digits after it stands for itself.
inline std::string percent_decoded(std::string_view text) {
  std::string bytes;
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::optional<unsigned char> escaped;
    if (text[at] == '%' && at + 2 < text.size())
      escaped = parse_integer<unsigned char>(text.substr(at + 1, 2), 16);
    if (escaped) {
      bytes += static_cast<char>(*escaped);
      at += 2;
    } else {
      bytes += text[at];
    }
  }
  return bytes;
}

}  // namespace kadenza::core
