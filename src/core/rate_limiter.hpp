// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "core/clock.hpp"
#include "core/lru_cache.hpp"

namespace kadenza::core {

/// A token bucket for each key: it holds `burst` tokens and gains one in each `interval`. Only the keys that
/// were used last are remembered. Thread-safe, but concurrent calls for one key may share a token.
class KeyedRateLimiter {
 public:
  KeyedRateLimiter(std::uint32_t burst, Duration interval)
      : interval_(interval), slack_(interval * (burst - 1)) {}

  /// Returns the time until the key has a token; zero or less if it has one.
  Duration wait(const std::string& key, Instant now) {
    return full_at_.get(key).value_or(now) - slack_ - now;
  }

  /// Takes a token. Returns false and changes nothing if the key has none.
  bool take(const std::string& key, Instant now) {
    const Instant full = std::max(full_at_.get(key).value_or(now), now);
    if (full - now > slack_) return false;
    full_at_.put(key, full + interval_);
    return true;
  }

 private:
  static constexpr std::size_t kKeysMax = 16'384;

  const Duration interval_;
  const Duration slack_;
  LruCache<std::string, Instant> full_at_{kKeysMax};
};

}  // namespace kadenza::core
