// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>

#include "core/clock.hpp"

namespace kadenza::testing {

/// Moves only when the test changes `elapsed`. Starts on 15 January 2027 at 08:00 UTC. One owner.
struct ManualClock final : core::Clock {
  core::Duration elapsed{0};

  core::Instant now() const noexcept override { return core::Instant(elapsed); }
  core::WallTime wall_now() const noexcept override {
    return std::chrono::sys_days(std::chrono::year(2027) / 1 / 15) + std::chrono::hours(8) +
           std::chrono::floor<std::chrono::milliseconds>(elapsed);
  }
};

}  // namespace kadenza::testing
