// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace kadenza::distributed::connectivity {

/// Limits a byte rate with a token bucket that allows bursts of 50 ms. It only computes delays: the caller
/// supplies the time and does the waiting. Not thread-safe.
class BandwidthLimiter {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  /// `bytes_per_second` is more than 0.
  explicit BandwidthLimiter(std::uint64_t bytes_per_second) : bytes_per_second_(bytes_per_second) {}

  /// Counts the bytes and returns how long their sender must wait.
  std::chrono::nanoseconds delay(std::uint64_t bytes, TimePoint now) {
    constexpr std::chrono::milliseconds kBurst{50};
    const std::chrono::nanoseconds cost(bytes * 1'000'000'000 / bytes_per_second_);
    busy_until_ = std::max(busy_until_, now - kBurst) + cost;
    return std::max(busy_until_, now) - now;
  }

 private:
  std::uint64_t bytes_per_second_;
  TimePoint busy_until_;
};

}  // namespace kadenza::distributed::connectivity
