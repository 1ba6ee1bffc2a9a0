// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "core/clock.hpp"
#include "core/error.hpp"

namespace kadenza::distributed::transfer {

/// What a read from another node is for.
enum class Traffic : std::uint8_t {
  kForeground,  ///< somebody waits for it: never limited
  kBackground,
  kUrgent,  ///< background copying that keeps to the rate, but is never paused
};

/// Bytes per second. None is unlimited, and 0 acts as a pause.
using Rate = std::optional<std::uint64_t>;

struct UplinkPolicy {
  /// Below this, reads would time out.
  static constexpr std::uint64_t kRateMin = 10'000;

  /// Since local midnight. They differ; if `until` is less, it is on the next day.
  struct Hours {
    std::chrono::seconds from{}, until{};
    Rate rate;
  };

  Rate rate;
  std::optional<Hours> hours;
  std::optional<core::WallTime> paused_since;
};

/// The policy at one moment. A plain value.
struct UplinkState {
  /// `time` is since local midnight.
  UplinkState(const UplinkPolicy& given, std::chrono::seconds time);

  bool is_stopped() const { return policy.paused_since || rate == 0U; }
  /// The mean rate at which `bytes` will be copied, a pause aside; 0 if unknown. `measured` is that of the
  /// last half hour, or 0.
  std::uint64_t expected_rate(std::uint64_t bytes, std::uint64_t measured) const;

  UplinkPolicy policy;
  Rate rate, next_rate;                                  ///< in this part of the day, and in the other one
  std::chrono::seconds elapsed{}, remaining{};           ///< of this part; zero without hours
  core::Duration unchanged_for = core::Duration::max();  ///< the policy
};

/// In local time, as "2026-03-14 18:30".
std::string local_time_text(core::WallTime time);

/// Limits the background copying that other nodes do from this one (docs/design/decisions/transfers.md). It
/// only computes times: the caller waits. Thread-safe; never blocks; `clock` outlives it.
class Uplink {
 public:
  /// Well below the timeout of a read.
  static constexpr auto kWaitMax = std::chrono::seconds(10);

  explicit Uplink(const core::Clock& clock) : clock_(clock) {}

  void set(const UplinkPolicy& policy);
  UplinkState state() const;

  /// kTooManyRequests while this traffic is paused.
  core::Result<void> check(Traffic traffic) const;
  /// When background bytes may be sent. kTooManyRequests if that is more than kWaitMax away.
  core::Result<core::Instant> reserve(std::uint64_t bytes);

 private:
  const core::Clock& clock_;
  mutable std::mutex mutex_;  // guards all below
  UplinkPolicy policy_;
  std::optional<core::Instant> changed_;
  core::Instant busy_until_{};
};

}  // namespace kadenza::distributed::transfer
