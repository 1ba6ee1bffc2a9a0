// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "core/percent_encoding.hpp"
#include "core/text.hpp"

namespace kadenza::views {

/// The Content-Disposition of a download (RFC 6266): a plain name for old clients and the whole one in UTF-8.
/// Characters that a file system refuses become underscores. The name is cut to 150 bytes before its
/// extension, because reverse proxies limit the size of headers.
inline std::string attachment(std::string_view file_name) {
  const auto dot = std::min(file_name.rfind('.'), file_name.size());
  std::string name(core::utf8_prefix(file_name.substr(0, dot), 150));
  name += file_name.substr(dot);
  std::string plain;
  for (char& c : name) {
    if (static_cast<unsigned char>(c) < 0x20 || std::string_view("/\\:*?\"<>|\x7F").contains(c)) c = '_';
    plain += static_cast<unsigned char>(c) < 0x80 ? c : '_';
  }
  return "attachment; filename=\"" + plain + "\"; filename*=UTF-8''" + core::percent_encoded(name);
}

}  // namespace kadenza::views
