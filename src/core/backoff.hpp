// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <cstddef>

#include "core/clock.hpp"

namespace kadenza::core {

/// Exponential backoff: delays that start at `first` and double up to `longest`. It has no state. The caller
/// keeps either the previous delay or a count of failures, and adds jitter if it needs any.
struct Backoff {
  Duration first;
  Duration longest;

  /// The delay that follows `previous`, which is zero before the first failure.
  constexpr Duration next(Duration previous) const {
    return std::min(std::max(2 * previous, first), longest);
  }

  /// `first`, doubled that many times. A large count does not overflow.
  constexpr Duration doubled(std::size_t times) const {
    Duration delay = std::min(first, longest);
    for (; times > 0 && next(delay) != delay; --times) delay = next(delay);
    return delay;
  }
};

}  // namespace kadenza::core
