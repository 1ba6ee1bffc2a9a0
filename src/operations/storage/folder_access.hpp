// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>

#include "core/error.hpp"

/// Checks before a node starts, for faults that would otherwise surface one file at a time and without their
/// cause. All are blocking.
namespace kadenza::operations {

/// kForbidden if this user cannot create or write a data or audio folder, or use the node's files in it.
core::Result<void> check_folder_access(const std::filesystem::path& folder);

/// Removes the group's access to the files with secrets, which volume drivers grant at every mount.
/// kForbidden names all files that others can still read or write.
core::Result<void> protect_secret_files(const std::filesystem::path& folder);

/// kInvalidArgument if the folder's file system cannot map files, as SQLite's write-ahead log needs to.
core::Result<void> check_shared_mappings(const std::filesystem::path& folder);

}  // namespace kadenza::operations
