// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>

namespace kadenza::core {

/// A backstop for callers that wait for a copy between nodes. Copies fail on lack of progress long before it;
/// one that moves does not reach it, even among 80 uploads that share 0.5 Mbit/s.
constexpr std::chrono::microseconds copying_time(std::uint64_t bytes) {
  return std::chrono::milliseconds(bytes * 2);
}

}  // namespace kadenza::core
