// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

namespace kadenza::interface {

class CommandLine;

/// Declares `kadenza health`, which prints how many copies the songs have.
void add_health_command(CommandLine& line);

}  // namespace kadenza::interface
