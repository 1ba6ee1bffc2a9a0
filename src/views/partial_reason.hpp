// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

#include "core/music_library.hpp"

namespace kadenza::views {

/// As REST and Subsonic responses name it.
constexpr std::string_view partial_reason_name(core::PartialReason reason) {
  return reason == core::PartialReason::kIndexing ? "indexing" : "nodes_unavailable";
}

}  // namespace kadenza::views
