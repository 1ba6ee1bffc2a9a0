// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>

namespace kadenza::core {

/// Names a set of stored and sent formats (core/features.hpp). A node that announces none is at level 1.
using FeatureLevel = std::uint32_t;

inline constexpr FeatureLevel kFirstFeatureLevel = 1;

}  // namespace kadenza::core
