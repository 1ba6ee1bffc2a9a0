// SPDX-License-Identifier: AGPL-3.0-or-later
// Keeps credentials out of the access log, including those that a client sends in the wrong place.
#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <string>
#include <string_view>

#include "views/url.hpp"

namespace kadenza::views {
namespace {

constexpr std::string_view kMask = "***";
/// Endings of parameter names.
constexpr std::array<std::string_view, 8> kSecretSuffixes{
    "token=", "password=", "passphrase=", "secret=", "code=", "key=", "auth=", "authorization="};
/// Subsonic apps send the password, or its hash and salt, with every request.
constexpr std::array<std::string_view, 3> kSecretNames{"p=", "t=", "s="};
constexpr std::array<std::string_view, 6> kSearchNames{"q=", "query=", "any=", "artist=", "album=", "title="};

/// Lower case, with every level of percent-encoding removed. Invalid escapes stay.
std::string fully_decoded(std::string_view text) {
  std::string plain;
  for (const char c : text) {
    plain += c;
    while (plain.size() >= 3 && plain[plain.size() - 3] == '%') {
      const char* const end = plain.data() + plain.size();
      unsigned char byte = 0;
      if (std::from_chars(end - 2, end, byte, 16).ptr != end) break;
      plain.resize(plain.size() - 2);
      plain.back() = static_cast<char>(byte);
    }
    plain.back() = static_cast<char>(std::tolower(static_cast<unsigned char>(plain.back())));
  }
  return plain;
}

bool has_secret(std::string_view part) {
  const auto plain = fully_decoded(part);
  return std::ranges::any_of(kSecretSuffixes, [&](auto suffix) { return plain.contains(suffix); }) ||
         std::ranges::any_of(kSecretNames, [&](auto name) { return plain.starts_with(name); });
}

/// Appends the path or one parameter.
void append_redacted(std::string& out, std::string_view part, bool hide_searches) {
  const bool hidden =
      hide_searches && std::ranges::any_of(kSearchNames, [&](auto key) { return part.starts_with(key); });
  if (!hidden && !has_secret(part)) {
    out += part;
    return;
  }
  const auto name = part.substr(0, part.find('='));
  if (!has_secret(name)) out.append(name).append("=");
  out += kMask;
}

}  // namespace

std::string redacted(std::string_view raw_target, bool hide_searches) {
  std::string out;
  if (!raw_target.starts_with('/')) {  // may be scheme://user:password@host
    if (const auto at = raw_target.substr(0, raw_target.find('?')).rfind('@'); at != std::string_view::npos) {
      out += kMask;
      raw_target.remove_prefix(at);
    }
  }
  // A share link has its token in the path.
  if (const auto path = raw_target.substr(0, raw_target.find('?')); fully_decoded(path).contains("/share/")) {
    out.append("/share/").append(kMask);
    raw_target.remove_prefix(path.size());
  }
  for (char separator = '?';; separator = '&') {
    const auto end = raw_target.find(separator);
    append_redacted(out, raw_target.substr(0, end), hide_searches);
    if (end == std::string_view::npos) return out;
    out += separator;
    raw_target.remove_prefix(end + 1);
  }
}

}  // namespace kadenza::views
