// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/folder_tree.hpp"

#include <fmt/format.h>

#include "core/text.hpp"

namespace kadenza::core {

std::string DirectoryId::text() const {
  return fmt::format("{}{}-{:x}", kPrefix, folder, path);
}

std::optional<DirectoryId> DirectoryId::parse(std::string_view text) {
  const auto dash = text.find('-', kPrefix.size());
  if (!text.starts_with(kPrefix) || dash == std::string_view::npos) return std::nullopt;
  const auto folder = parse_integer<std::uint32_t>(text.substr(kPrefix.size(), dash - kPrefix.size()));
  const auto path = parse_integer<std::uint64_t>(text.substr(dash + 1), 16);
  if (!folder || !path) return std::nullopt;
  return DirectoryId{*folder, *path};
}

const FolderTree::Directory* FolderTree::find(std::uint64_t path) const {
  const auto path_of = [this](std::uint32_t index) { return directories[index].path; };
  const auto found = std::ranges::lower_bound(by_path, path, {}, path_of);
  return found != by_path.end() && path_of(*found) == path ? &directories[*found] : nullptr;
}

std::vector<const FolderTree::Directory*> FolderTree::path_to(const Directory& directory) const {
  std::vector<const Directory*> path{&directory};
  while (!is_root(*path.back())) path.push_back(&directories[path.back()->parent]);
  std::ranges::reverse(path);
  return path;
}

std::vector<const FolderTree::Directory*> FolderTree::directories_of(const SongId& song) const {
  std::vector<const Directory*> found;
  for (const Directory& directory : directories) {
    if (std::ranges::count(own_entries(directory), song, &Entry::song) > 0) found.push_back(&directory);
  }
  return found;
}

std::unexpected<Error> no_such_directory() {
  return fail(
      Errc::kNotFound,
      core::message("directory_not_found",
                    "This folder was renamed or removed, or its owner no longer shows it. Open it from the "
                    "list of folders."));
}

}  // namespace kadenza::core
