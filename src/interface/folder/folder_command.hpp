// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>

namespace kadenza::interface {

class CommandLine;

/// Declares `kadenza folder` and its subcommands (docs/guides/library-folders.md).
void add_folder_command(CommandLine& line);

/// The size of the backups of this node's folders, as far as it can tell. Blocking.
std::uint64_t folder_backup_bytes(const CommandLine& line);

}  // namespace kadenza::interface
