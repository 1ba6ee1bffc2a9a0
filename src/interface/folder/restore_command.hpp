// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <string>

#include "interface/console.hpp"

namespace kadenza::interface {

struct RestoreOptions {
  std::filesystem::path data;
  std::string folder;  ///< an id or an absolute path; empty: the only folder
  std::string to;      ///< empty: the folder's own path
  bool skip_deleted = false, other_rips = false, dry_run = false, json = false;
};

/// Writes a folder's files back. The node only serves the list and the bytes, so it needs no write access.
ExitCode run_folder_restore(const RestoreOptions& options, Console& console);

}  // namespace kadenza::interface
