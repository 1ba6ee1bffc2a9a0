// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace kadenza::interface {

/// A heading of a command's help.
struct HelpGroup {
  const char* title;  ///< translated
  /// Subcommands ("add", "folder add") and long flags ("--data"), in the order shown.
  std::vector<std::string> names;
  bool is_advanced = false;  ///< shown only by --help-all
};

/// The groups of `command`, such as "kadenza folder". What no group names is shown after them.
std::vector<HelpGroup> help_groups(std::string_view command);

}  // namespace kadenza::interface
