// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/account_keys.hpp"

#include <mutex>
#include <utility>

#include <sodium.h>

#include "core/check.hpp"

namespace kadenza::services::accounts {
namespace {

constexpr std::size_t kNonceBytes = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES;
constexpr std::size_t kSealOverhead = kNonceBytes + crypto_aead_xchacha20poly1305_ietf_ABYTES;
constexpr std::uint64_t kSealingSubkey = 1;
constexpr std::uint64_t kSigningSubkey = 2;

AccountKeys::Key subkey(const AccountKeys::Key& key, std::uint64_t purpose) {
  AccountKeys::Key derived{};
  crypto_kdf_derive_from_key(derived.data(), derived.size(), purpose, "accounts", key.data());
  return derived;
}

const unsigned char* octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

}  // namespace

AccountKeys::AccountKeys() {
  KADENZA_CHECK(sodium_init() >= 0);
  Key key{};
  crypto_kdf_keygen(key.data());
  set({key});
}

void AccountKeys::set(std::vector<Key> keys) {
  KADENZA_CHECK(!keys.empty());
  const std::unique_lock lock(mutex_);
  signing_ = subkey(keys.front(), kSigningSubkey);
  for (Key& key : keys) key = subkey(key, kSealingSubkey);
  sealing_ = std::move(keys);
}

std::string AccountKeys::seal(std::string_view text, std::string_view context) const {
  std::string sealed(text.size() + kSealOverhead, '\0');
  auto* const nonce = reinterpret_cast<unsigned char*>(sealed.data());
  randombytes_buf(nonce, kNonceBytes);
  const std::shared_lock lock(mutex_);
  crypto_aead_xchacha20poly1305_ietf_encrypt(nonce + kNonceBytes, nullptr, octets(text), text.size(),
                                             octets(context), context.size(), nullptr, nonce,
                                             sealing_.front().data());
  return sealed;
}

std::optional<AccountKeys::Unsealed> AccountKeys::unseal(std::string_view sealed,
                                                         std::string_view context) const {
  if (sealed.size() < kSealOverhead) return std::nullopt;
  std::string text(sealed.size() - kSealOverhead, '\0');
  const std::shared_lock lock(mutex_);
  for (std::size_t age = 0; age < sealing_.size(); ++age) {
    if (crypto_aead_xchacha20poly1305_ietf_decrypt(
            reinterpret_cast<unsigned char*>(text.data()), nullptr, nullptr, octets(sealed) + kNonceBytes,
            sealed.size() - kNonceBytes, octets(context), context.size(), octets(sealed),
            sealing_[age].data()) == 0) {
      return Unsealed{std::move(text), age};
    }
  }
  return std::nullopt;
}

AccountKeys::Signature AccountKeys::sign(std::span<const std::uint8_t> message) const {
  Signature signature{};
  const std::shared_lock lock(mutex_);
  crypto_generichash(signature.data(), signature.size(), message.data(), message.size(), signing_.data(),
                     signing_.size());
  return signature;
}

bool AccountKeys::verify(std::span<const std::uint8_t> message, const Signature& signature) const {
  return crypto_verify_16(sign(message).data(), signature.data()) == 0;
}

}  // namespace kadenza::services::accounts
