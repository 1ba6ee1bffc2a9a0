// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

namespace kadenza::interface {

class CommandLine;

/// Declares `kadenza doctor`, which prints the findings of the node on this machine.
void add_doctor_command(CommandLine& line);

}  // namespace kadenza::interface
