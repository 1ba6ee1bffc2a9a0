// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

namespace kadenza::interface {

class CommandLine;

/// Declares `kadenza notify test`.
void add_notify_command(CommandLine& line);

}  // namespace kadenza::interface
