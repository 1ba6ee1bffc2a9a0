// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

namespace kadenza::interface {

class CommandLine;

/// `kadenza folder` and its subcommands (docs/library-folders.md).
void add_folder_command(CommandLine& line);

}  // namespace kadenza::interface
