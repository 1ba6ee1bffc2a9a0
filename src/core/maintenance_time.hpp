// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <ctime>

#include "core/clock.hpp"

/// Daily work that reads a disk begins at 03:00 local time, so that a sleeping disk spins up once for all of
/// it.
namespace kadenza::core {

namespace detail {
inline std::chrono::milliseconds since_first_maintenance(WallTime time) {
  const std::time_t seconds = std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count();
  std::tm local{};
  ::localtime_r(&seconds, &local);
  return time.time_since_epoch() + std::chrono::seconds(local.tm_gmtoff) - std::chrono::hours(3);
}
}  // namespace detail

/// A number that grows by one at that time of each day.
inline std::int64_t maintenance_day(WallTime now) {
  return std::chrono::floor<std::chrono::days>(detail::since_first_maintenance(now)).count();
}

/// More than zero, and at most a day.
inline Duration until_maintenance(WallTime now) {
  return std::chrono::days(maintenance_day(now) + 1) - detail::since_first_maintenance(now);
}

}  // namespace kadenza::core
