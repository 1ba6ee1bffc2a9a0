// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/disk_id.hpp"

#include <cstddef>
#include <fstream>
#include <string>

#include <fmt/format.h>
#include <sys/sysmacros.h>

#include "core/sha256.hpp"

namespace kadenza::core {

std::string disk_id(dev_t device) {
  constexpr std::size_t kIdLength = 16;
  std::string boot;
  if (!(std::ifstream("/proc/sys/kernel/random/boot_id") >> boot)) return {};
  std::string disk = fmt::format("{}:{}", major(device), minor(device));
  const std::string block = "/sys/dev/block/" + disk;
  if (std::ifstream(block + "/partition")) std::ifstream(block + "/../dev") >> disk;
  return sha256(boot + disk).text().substr(0, kIdLength);
}

}  // namespace kadenza::core
