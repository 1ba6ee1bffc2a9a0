// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/password.hpp"

#include <array>
#include <cstdint>
#include <cstdlib>
#include <span>

#include <fmt/format.h>
#include <sodium.h>

#include "core/base32.hpp"
#include "core/check.hpp"
#include "core/test_node.hpp"

namespace kadenza::services::accounts {
namespace {

void require_sodium() {
  static const bool ready = sodium_init() >= 0;
  KADENZA_CHECK(ready);
}

/// The tests start hundreds of nodes, and Argon2 is half of a first start.
PasswordCost cost_in_force(const PasswordCost& wanted) {
  if (!core::is_test_node()) return wanted;
  return {.passes = crypto_pwhash_OPSLIMIT_MIN, .memory_bytes = crypto_pwhash_MEMLIMIT_MIN};
}

}  // namespace

core::Result<std::string> hash_password(std::string_view password, const PasswordCost& cost) {
  if (password.size() < kPasswordBytesMin || password.size() > kPasswordBytesMax) {
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("password_length_invalid", "A password must have {} to {} bytes.",
                                    kPasswordBytesMin, kPasswordBytesMax));
  }
  require_sodium();
  const PasswordCost used = cost_in_force(cost);
  std::array<char, crypto_pwhash_STRBYTES> text{};
  if (crypto_pwhash_str_alg(text.data(), password.data(), password.size(), used.passes, used.memory_bytes,
                            crypto_pwhash_ALG_ARGON2ID13) != 0) {
    return core::fail(core::Errc::kInternal,
                      core::message("password_hash_memory_low",
                                    "There is not enough memory to hash a password ({} MiB are needed).",
                                    used.memory_bytes >> 20));
  }
  return std::string(text.data());
}

bool password_matches(std::string_view password, const std::string& hash) noexcept {
  require_sodium();
  // libsodium reads a fixed-size field.
  std::array<char, crypto_pwhash_STRBYTES> text{};
  if (hash.size() >= text.size() || password.size() > kPasswordBytesMax) return false;
  hash.copy(text.data(), hash.size());
  return crypto_pwhash_str_verify(text.data(), password.data(), password.size()) == 0;
}

std::string random_secret(std::size_t bytes) {
  require_sodium();
  std::array<std::uint8_t, 64> random{};
  KADENZA_CHECK(bytes <= random.size());
  randombytes_buf(random.data(), bytes);
  std::string text = core::base32_encode(std::span(random).first(bytes));
  sodium_memzero(random.data(), random.size());
  return text;
}

}  // namespace kadenza::services::accounts
