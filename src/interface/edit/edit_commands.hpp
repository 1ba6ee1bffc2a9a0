// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

namespace kadenza::interface {

class CommandLine;

/// Declares `kadenza song` and `kadenza album`, which correct, remove and restore what the library holds.
void add_edit_commands(CommandLine& line);

}  // namespace kadenza::interface
