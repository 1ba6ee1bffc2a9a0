// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <boost/json/value.hpp>

#include "interface/folder/folder_options.hpp"

/// The subcommands of `kadenza folder` that give data up. Each shows a core::LossPreview, and a terminal asks
/// about the recordings that would exist nowhere else. Blocking.
namespace kadenza::interface {

ExitCode run_folder_prune(const CommandLine& line, const FolderOptions& options, Console& console);
ExitCode run_folder_remove(const CommandLine& line, const FolderOptions& options, Console& console);
ExitCode run_folder_accept(const CommandLine& line, const FolderOptions& options, Console& console);
ExitCode run_drop_old_tags(const CommandLine& line, const FolderOptions& options, Console& console);
ExitCode run_folder_erase(const CommandLine& line, const FolderOptions& options, Console& console);

/// Shows what --release-copies deletes from the selected folders, and returns the previews by folder id.
core::Result<boost::json::value> preview_released_copies(const CommandLine& line,
                                                         const FolderOptions& options, Console& console);

}  // namespace kadenza::interface
