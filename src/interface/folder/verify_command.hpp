// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include "interface/command_line.hpp"

namespace kadenza::interface {

/// Runs `kadenza folder verify` for a folder's id or path, or for all folders if `selector` is empty.
ExitCode run_folder_verify(const CommandLine& line, const std::string& selector, Console& console);

}  // namespace kadenza::interface
