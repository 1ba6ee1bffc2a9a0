// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <string>
#include <string_view>

#include <fmt/format.h>

namespace kadenza::views {

/// The Content-Disposition of a download (RFC 6266): a plain name for old clients and the whole one in UTF-8.
/// Characters that a file system refuses become underscores. The name is cut to 150 bytes before its
/// extension, because reverse proxies limit the size of headers.
inline std::string attachment(std::string_view file_name) {
  const auto dot = std::min(file_name.rfind('.'), file_name.size());
  auto end = std::min<std::size_t>(dot, 150);
  while (end > 0 && end < dot && (static_cast<unsigned char>(file_name[end]) & 0xC0U) == 0x80) --end;
  const auto name = std::string(file_name.substr(0, end)).append(file_name.substr(dot));
  std::string plain;
  std::string encoded;
  for (char c : name) {
    if (static_cast<unsigned char>(c) < 0x20 || std::string_view("/\\:*?\"<>|\x7F").contains(c)) c = '_';
    const auto byte = static_cast<unsigned char>(c);
    plain += byte < 0x80 ? c : '_';
    const bool unreserved = std::isalnum(byte) != 0 || std::string_view("-._~").contains(c);
    encoded += unreserved ? std::string(1, c) : fmt::format("%{:02X}", byte);
  }
  return "attachment; filename=\"" + plain + "\"; filename*=UTF-8''" + encoded;
}

}  // namespace kadenza::views
