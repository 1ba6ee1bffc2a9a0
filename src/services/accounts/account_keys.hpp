// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <shared_mutex>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kadenza::services::accounts {

/// A cluster's account keys, which seal app passwords and sign new session tokens. Thread-safe.
class AccountKeys {
 public:
  using Key = std::array<std::uint8_t, 32>;
  using Signature = std::array<std::uint8_t, 16>;
  struct Unsealed {
    std::string text;
    std::size_t key_age = 0;  ///< 0: the current key
  };

  /// Starts with one random key.
  AccountKeys();
  /// Replaces the keys. `keys` must not be empty, and has the current key first.
  void set(std::vector<Key> keys);

  /// XChaCha20-Poly1305 with the current key. `context` is authenticated, and needed again to unseal.
  std::string seal(std::string_view text, std::string_view context) const;
  std::optional<Unsealed> unseal(std::string_view sealed, std::string_view context) const;

  /// Keyed BLAKE2b. Only the current key counts, because a removed node knows the older ones.
  Signature sign(std::span<const std::uint8_t> message) const;
  bool verify(std::span<const std::uint8_t> message, const Signature& signature) const;

 private:
  mutable std::shared_mutex mutex_;
  std::vector<Key> sealing_;
  Key signing_{};
};

}  // namespace kadenza::services::accounts
