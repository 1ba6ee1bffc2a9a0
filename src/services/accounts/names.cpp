// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/names.hpp"

#include <algorithm>
#include <cstdint>

#include <fmt/format.h>
#include <unicode/uchar.h>
#include <unicode/unistr.h>

#include "core/identity.hpp"

namespace kadenza::services::accounts {

core::Result<void> check_name(std::string_view name) {
  const bool plain = std::ranges::all_of(name, [](unsigned char c) { return c > 0x20 && c != 0x7f; });
  if (name.empty() || name.size() > kNameBytesMax || !plain || comparable_name(name).empty()) {
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("user_name_invalid",
                                    "A user name must have 1 to {} bytes and no whitespace.", kNameBytesMax));
  }
  // Clients resolve these in a URL's path, so nobody could manage such a user.
  if (name == "." || name == "..")
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("user_name_reserved", "A user name cannot be one or two dots."));
  return {};
}

std::string comparable_name(std::string_view name) {
  constexpr UChar32 kBrailleBlank = 0x2800;
  // normalise() has removed the characters that Unicode calls ignorable.
  const auto folded = icu::UnicodeString::fromUTF8(core::normalise(name));
  icu::UnicodeString visible;
  for (std::int32_t at = 0; at < folded.length(); at = folded.moveIndex32(at, 1)) {
    const UChar32 character = folded.char32At(at);
    if (!u_isUWhiteSpace(character) && !u_iscntrl(character) && character != kBrailleBlank)
      visible.append(character);
  }
  std::string text;
  visible.toUTF8String(text);
  return text;
}

core::Result<void> check_label(std::string_view label) {
  const bool plain = std::ranges::all_of(label, [](unsigned char c) { return c >= 0x20 && c != 0x7f; });
  if (plain && label.size() <= kLabelBytesMax) return {};
  return core::fail(
      core::Errc::kInvalidArgument,
      core::message("label_invalid", "A label can have at most {} bytes and no control characters.",
                    kLabelBytesMax));
}

std::string client_label(std::string_view user_agent) {
  constexpr std::size_t kClientBytesMax = 160;
  std::string label(user_agent.substr(0, kClientBytesMax));
  std::erase_if(label, [](unsigned char c) { return c < 0x20 || c >= 0x7f; });
  return label;
}

std::string short_id(const core::Digest& hash) {
  constexpr std::size_t kIdLength = 16;
  return hash.text().substr(0, kIdLength);
}

}  // namespace kadenza::services::accounts
