// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

namespace kadenza::interface {

class CommandLine;

/// Declares `kadenza health`, which prints how many copies the songs have.
void add_health_command(CommandLine& line);

/// "Online", or what is wrong with a disk in this state, translated.
const char* online_node_condition(std::string_view disk);

}  // namespace kadenza::interface
