// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

namespace kadenza::interface {

class CommandLine;

/// Declares `kadenza cluster domain set|show|remove`.
void add_domain_command(CommandLine& line);

}  // namespace kadenza::interface
