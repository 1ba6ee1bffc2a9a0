// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/navidrome_ids.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <openssl/evp.h>

#include "core/check.hpp"
#include "core/text.hpp"

namespace kadenza::rules::importing {
namespace {

using IdBytes = std::array<unsigned char, 16>;  ///< big-endian
constexpr std::string_view kBase62 = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
constexpr std::size_t kBase62Length = 22, kHexLength = 32;

/// False if it overflows.
bool parse_digits(std::string_view digits, std::size_t base, IdBytes& bytes) {
  for (const char digit : digits) {
    std::size_t carry = kBase62.find(digit);
    for (std::size_t i = bytes.size(); i-- > 0; carry >>= 8U) {
      carry += bytes[i] * base;
      bytes[i] = static_cast<unsigned char>(carry);
    }
    if (carry != 0) return false;
  }
  return true;
}

std::string base62_of(IdBytes bytes) {
  std::string text;
  while (text.size() < kBase62Length) {
    std::size_t rest = 0;
    for (auto& byte : bytes) {
      rest = rest << 8U | byte;
      byte = static_cast<unsigned char>(rest / kBase62.size());
      rest %= kBase62.size();
    }
    text += kBase62[rest];
  }
  std::ranges::reverse(text);
  return text;
}

}  // namespace

std::vector<std::string> navidrome_id_forms(std::string_view id) {
  IdBytes bytes{};
  auto hex = core::lower_ascii(id);
  std::erase(hex, '-');
  if (hex.size() == kHexLength && hex.find_first_not_of(kBase62.substr(0, 16)) == std::string::npos) {
    parse_digits(hex, 16, bytes);
  } else if (id.size() != kBase62Length || id.find_first_not_of(kBase62) != std::string_view::npos) {
    return {};
  } else if (!parse_digits(id, kBase62.size(), bytes)) {
    KADENZA_CHECK(EVP_Digest(id.data(), id.size(), bytes.data(), nullptr, EVP_md5(), nullptr) == 1);
  }
  auto uuid = fmt::format("{:02x}", fmt::join(bytes, ""));
  for (const std::size_t at : {8U, 13U, 18U, 23U}) uuid.insert(at, 1, '-');
  return {base62_of(bytes), uuid};
}

}  // namespace kadenza::rules::importing
