// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/signed_token.hpp"

#include <algorithm>
#include <cstddef>
#include <span>

#include <sodium.h>

#include "core/base32.hpp"

namespace kadenza::services::accounts {
namespace {

constexpr std::size_t kSubjectAt = 16;
constexpr std::size_t kTimeAt = kSubjectAt + sizeof(TokenSubject);
constexpr std::size_t kSignatureAt = kTimeAt + 6;
using TokenBytes = std::array<std::uint8_t, kSignatureAt + sizeof(AccountKeys::Signature)>;

std::chrono::seconds whole_seconds(core::WallTime time) {
  return std::chrono::floor<std::chrono::seconds>(time.time_since_epoch());
}

}  // namespace

std::string signed_token(const AccountKeys& keys, const TokenSubject& subject, core::WallTime now) {
  TokenBytes bytes{};
  randombytes_buf(bytes.data(), kSubjectAt);
  std::ranges::copy(subject, bytes.begin() + kSubjectAt);
  auto seconds = static_cast<std::uint64_t>(whole_seconds(now).count());
  for (std::size_t i = kSignatureAt; i-- > kTimeAt; seconds >>= 8)
    bytes[i] = static_cast<std::uint8_t>(seconds);
  std::ranges::copy(keys.sign(std::span(bytes).first(kSignatureAt)), bytes.begin() + kSignatureAt);
  return core::base32_encode(bytes);
}

std::optional<TokenSubject> subject_of(const AccountKeys& keys, std::string_view token, core::WallTime now) {
  TokenBytes bytes{};
  // Sessions are ended by the hash of the token's text, so no other spelling of it may pass.
  if (!core::base32_decode(token, bytes) || core::base32_encode(bytes) != token) return std::nullopt;
  AccountKeys::Signature signature{};
  std::copy_n(bytes.begin() + kSignatureAt, signature.size(), signature.begin());
  if (!keys.verify(std::span(bytes).first(kSignatureAt), signature)) return std::nullopt;
  std::int64_t seconds = 0;
  for (std::size_t i = kTimeAt; i < kSignatureAt; ++i) seconds = seconds << 8 | bytes[i];
  if (std::chrono::abs(whole_seconds(now) - std::chrono::seconds(seconds)) > kSignatureLifetime)
    return std::nullopt;
  TokenSubject subject{};
  std::copy_n(bytes.begin() + kSubjectAt, subject.size(), subject.begin());
  return subject;
}

}  // namespace kadenza::services::accounts
