// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

namespace kadenza::interface {

class CommandLine;

/// Declares `kadenza status`, which prints the node's safety report.
void add_status_command(CommandLine& line);

}  // namespace kadenza::interface
