// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <boost/json/array.hpp>

#include "interface/console.hpp"
#include "interface/folder/restore_command.hpp"

namespace kadenza::interface {

/// Writes the files of trash entries below `options.to` and prints the result. Each gets its original path,
/// or else its song's names; if another file has that name, the start of its hash is added. Blocking.
ExitCode write_trash_files(const RestoreOptions& options, const boost::json::array& entries,
                           Console& console);

}  // namespace kadenza::interface
