// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <string_view>

#include <fmt/format.h>

namespace kadenza::core {

/// The lines of /proc/self/mountinfo, which differ once a disk or share has been mounted anew. Without the
/// virtual file systems that containers and logins mount all day. Given an absolute path, only the mounts
/// above and below it. Touches no mount, so it never hangs.
inline std::set<std::string> mount_table(std::string_view around = "") {
  std::string wanted;
  for (const char c : around)
    wanted += std::string_view(" \t\n\\").contains(c) ? fmt::format("\\{:03o}", int{c}) : std::string(1, c);
  wanted += '/';
  std::set<std::string> table;
  std::ifstream file("/proc/self/mountinfo");
  for (std::string line, skipped, point; std::getline(file, line);) {
    if (line.contains(" - tmpfs ") || line.contains(" - overlay ") || line.contains(" - nsfs ")) continue;
    std::istringstream(line) >> skipped >> skipped >> skipped >> skipped >> point;
    point += '/';
    if (point.starts_with(wanted) || wanted.starts_with(point)) table.insert(line);
  }
  return table;
}

}  // namespace kadenza::core
