// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

namespace kadenza::interface {

class CommandLine;

/// Declares `kadenza scrobble status|connect|disconnect|configure`.
void add_scrobble_command(CommandLine& line);

}  // namespace kadenza::interface
