// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

namespace kadenza::interface {

class CommandLine;

/// Declares `kadenza attic` and `kadenza attic purge` (docs/reference/backup-rules.md).
void add_attic_command(CommandLine& line);

}  // namespace kadenza::interface
