// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/feature_level.hpp"

/// Include this from .cpp files only: it changes with releases, and a header that includes it makes most of
/// the program recompile.
namespace kadenza::core {

/// The highest level that this program supports. A write that the previous release would damage needs a new
/// level, and waits until the cluster document has it.
inline constexpr FeatureLevel kFeatureLevel = 8;

}  // namespace kadenza::core
