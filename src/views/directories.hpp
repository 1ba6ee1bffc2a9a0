// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "core/folder_tree.hpp"
#include "core/song.hpp"
#include "views/environment.hpp"
#include "views/router.hpp"

/// Browsing by directory: the REST routes, and what the Subsonic endpoints share with them. Errors are those
/// of core::FolderTrees and the library.
namespace kadenza::views {

std::vector<Route> directory_routes();

core::Task<core::Result<std::vector<core::BrowsableFolder>>> browsable_folders(Environment& environment,
                                                                               core::Deadline deadline);

struct OpenDirectory {
  std::shared_ptr<const core::FolderTree> tree;
  const core::FolderTree::Directory* directory = nullptr;  ///< lives as long as `tree`; not null
};
/// A virtual directory that has the root's own songs and no subdirectories. Its id can be opened.
OpenDirectory top_songs(std::shared_ptr<const core::FolderTree> tree);
/// For what a partial tree cannot tell.
std::unexpected<core::Error> incomplete_tree();

core::Task<core::Result<OpenDirectory>> open_directory(Environment& environment, core::DirectoryId id,
                                                       core::Deadline deadline);
/// A malformed id is not found.
core::Task<core::Result<OpenDirectory>> open_directory(Environment& environment, std::string_view id,
                                                       core::Deadline deadline);

using EntrySongs = std::vector<std::pair<core::FolderTree::Entry, core::Song>>;
/// Omits the songs that have been removed since the tree was built.
core::Task<core::Result<EntrySongs>> songs_of(Environment& environment,
                                              std::span<const core::FolderTree::Entry> entries,
                                              core::Deadline deadline);

}  // namespace kadenza::views
