// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "interface/folder/restore_command.hpp"

namespace kadenza::interface {

/// `kadenza folder restore`: chooses the folder, asks before taking it over, checks the space and writes the
/// files. The node only serves the list and the bytes, so it needs no write access. Blocking.
ExitCode run_folder_restore(const RestoreOptions& options, Console& console);

}  // namespace kadenza::interface
