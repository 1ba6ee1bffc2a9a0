// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

namespace kadenza::interface {

class CommandLine;

/// Declares `kadenza trash` and its subcommands.
void add_trash_command(CommandLine& line);

}  // namespace kadenza::interface
