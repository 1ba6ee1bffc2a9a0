// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdlib>
#include <string_view>

namespace kadenza::core {

/// Whether this is Kadenza's image, which sets KADENZA_CONTAINER. A system container such as LXC is not: its
/// addresses are usually those of a real network. Any thread.
inline bool is_in_container() {
  const char* value = std::getenv("KADENZA_CONTAINER");
  return value != nullptr && std::string_view(value) == "true";
}

}  // namespace kadenza::core
