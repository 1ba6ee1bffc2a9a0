// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>

namespace kadenza::rules::journal {

/// With less of its disk free, an attic keeps only recent files, and neither spare copies nor old tags.
constexpr std::uint64_t attic_spare_bytes(std::uint64_t disk_size) {
  return disk_size / 10;
}

}  // namespace kadenza::rules::journal
