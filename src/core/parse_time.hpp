// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string_view>

#include "core/clock.hpp"

namespace kadenza::core {

/// Reads all of `text` with std::chrono::parse(), which takes a second to compile and so is used only here.
/// Names are English, and a time without an offset is UTC. Refuses leap seconds. Pure.
std::optional<WallTime> parse_time(std::string_view text, const char* format);

}  // namespace kadenza::core
