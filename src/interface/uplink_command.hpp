// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

namespace kadenza::interface {

class CommandLine;

/// Declares `kadenza uplink` and its subcommands (docs/guides/bandwidth.md).
void add_uplink_command(CommandLine& line);

}  // namespace kadenza::interface
