// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "interface/folder/restore_command.hpp"

/// Works out which folder, and which part of it, the argument of a folder command means. Blocking.
namespace kadenza::interface {

/// Expands `~` and makes the path absolute, without a slash at the end.
std::string absolute_folder(const std::string& path);
/// The part of the absolute `path` below `root`; none if it is outside. Either may lead through a link.
std::optional<std::string> path_within(const std::string& root, const std::string& path);

/// The answer of `restore.list`, with this node's `folders`.
core::Result<boost::json::value> restorable_folders(const RestoreOptions& options);

/// Resolves `options.folder`, which may be an id, any path in a folder, or empty for the unfinished restores.
/// The folder of a replaced node comes before a new one at its path. The node resolves what is left open.
std::vector<RestoreOptions> select_restores(RestoreOptions options, const boost::json::value& restorable);

}  // namespace kadenza::interface
