// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

namespace kadenza::operations {

/// How a command that talks to this node is typed on its host. A plain value.
struct HostCommand {
  std::string program = "kadenza";
  std::string options = {};  ///< empty, or with a leading space

  std::string with(std::string_view arguments) const {
    return program + ' ' + std::string(arguments) + options;
  }
};

}  // namespace kadenza::operations
