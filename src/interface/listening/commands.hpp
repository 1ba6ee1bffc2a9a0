// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

namespace kadenza::interface {

class CommandLine;

/// These declare `kadenza playlist` and `kadenza import`.
void add_playlist_command(CommandLine& line);
void add_import_command(CommandLine& line);

}  // namespace kadenza::interface
