// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>

#include "core/ids.hpp"

namespace kadenza::distributed::placement {

/// Names a group of nodes that one fire or power cut may take together.
using ZoneId = std::uint32_t;
inline constexpr ZoneId kNoZone = 0;

/// How often a member was lately offline for longer than the grace period.
enum class Absence : std::uint8_t { kNever, kSometimes, kOften };

/// What decides about a member's extra replicas. It has no effect on the preference lists.
struct Site {
  static constexpr std::size_t kFormerZonesMax = 3;

  ZoneId zone = kNoZone;  ///< none: it has not said yet
  std::array<ZoneId, kFormerZonesMax> former_zones = {};
  Absence absence = Absence::kNever;
  bool full = false;  ///< it takes no more extra replicas of songs

  bool is_known() const noexcept { return zone != kNoZone; }
  /// Now or lately.
  bool has_been_in(ZoneId other) const noexcept {
    return other != kNoZone && (zone == other || std::ranges::count(former_zones, other) > 0);
  }

  friend auto operator<=>(const Site&, const Site&) = default;
};

using Sites = std::map<core::NodeId, Site>;

}  // namespace kadenza::distributed::placement
