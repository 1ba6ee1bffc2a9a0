// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include <sys/types.h>

namespace kadenza::core {

/// Names the disk behind a file's device number. Two processes get the same id only for one disk of one
/// running host, also from different partitions or containers. Empty if unknown. It reads nothing from that
/// disk.
std::string disk_id(dev_t device);

}  // namespace kadenza::core
