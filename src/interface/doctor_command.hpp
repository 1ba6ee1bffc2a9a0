// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "interface/console.hpp"

namespace kadenza::interface {

class CommandLine;

/// Declares `kadenza doctor`, which prints the findings of the node on this machine.
void add_doctor_command(CommandLine& line);

/// Prints the error of a request to the node and, if the node is stopped, what keeps it from starting.
ExitCode explain_failed_check(const CommandLine& line, Console& console, const core::Error& error);

}  // namespace kadenza::interface
