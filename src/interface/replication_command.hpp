// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

namespace kadenza::interface {

class CommandLine;

/// Declares `kadenza cluster replication`. The command `cluster` must be declared first.
void add_replication_command(CommandLine& line);

}  // namespace kadenza::interface
