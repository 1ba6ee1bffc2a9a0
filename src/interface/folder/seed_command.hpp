// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "interface/command_line.hpp"

namespace kadenza::interface {

/// Declares `kadenza folder seed`. The command opens the files and passes them to the node, whose sandbox may
/// hide them.
void add_seed_command(CommandLine& line, CLI::App& folder);

}  // namespace kadenza::interface
