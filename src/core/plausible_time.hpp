// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>

#include "core/clock.hpp"

namespace kadenza::core {

/// False for a time before this program existed, which a machine without a hardware clock shows at boot.
constexpr bool is_plausible(WallTime time) noexcept {
  return time >= std::chrono::sys_days{std::chrono::year{2025} / 1 / 1};
}

}  // namespace kadenza::core
