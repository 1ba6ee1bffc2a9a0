// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

#include "core/music_library.hpp"

namespace kadenza::views {

/// Returns the name under which REST and Subsonic responses report why a result is incomplete.
constexpr std::string_view partial_reason_name(core::PartialReason reason) {
  return reason == core::PartialReason::kIndexing ? "indexing" : "nodes_unavailable";
}

}  // namespace kadenza::views
