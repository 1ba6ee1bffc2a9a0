// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <concepts>
#include <cstdlib>

namespace kadenza::testing {

/// How many of a test's seeds to run: all of them, or an eighth in a plain `./test`.
template <std::integral Count>
Count sweep(Count all) {
  return std::getenv("KADENZA_SHORT_SWEEPS") == nullptr ? all : (all + 7) / 8;
}

}  // namespace kadenza::testing
