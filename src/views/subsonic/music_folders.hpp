// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "views/subsonic/call.hpp"
#include "views/subsonic/catalogue.hpp"

/// Each browsable library folder is a Subsonic music folder with its real directories. Errors are those of
/// views/directories.hpp.
namespace kadenza::views::subsonic {

/// Runs before the handler of `endpoint`. Fills `call.folders` from `musicFolderId`, and `call.directory` if
/// the handler can show one. For other handlers, it replaces a directory's id with what that stands for.
Outcome resolve_folders(Call& call, const Endpoint& endpoint);

/// The whole library first. An app must not wait long for these at its login, so errors leave folders out.
core::Task<std::vector<core::BrowsableFolder>> music_folders(Call& call, core::Deadline deadline);
/// The top directories and songs of `call.folders`, into the open `indexes`.
Outcome write_folder_index(Call& call);
/// `call.directory` and its children, into the open `directory`. kUnavailable if children may be missing and
/// the app would delete their downloads.
Outcome write_directory(Call& call);
/// The name of the entry's file with the extension of what is served, or one made up for a track of an image.
std::string entry_file_name(const core::FolderTree::Entry& entry, const core::Song& song);

/// Whether the song, album or artist is in the requested music folders.
template <class Item>
bool is_in_folders(const Call& call, const Item& item) {
  const auto has_it = [&item](const auto& tree) { return tree->contains(core::ItemRef::of(item.id)); };
  return call.folders.empty() || std::ranges::any_of(call.folders, has_it);
}

/// Keeps a window of those items that are in the requested music folders. Returns how many of them were
/// before the window.
template <class Item>
std::uint32_t keep_in_folders(const Call& call, std::vector<Item>& items, Window window = kWholeList) {
  std::erase_if(items, [&call](const Item& item) { return !is_in_folders(call, item); });
  const auto skipped = std::min<std::size_t>(window.offset, items.size());
  items.erase(items.begin(), items.begin() + static_cast<std::ptrdiff_t>(skipped));
  items.resize(std::min<std::size_t>(window.count, items.size()));
  return static_cast<std::uint32_t>(skipped);
}

/// A window of all songs of `call.folders`, in the order of their ids.
core::Task<core::Result<std::vector<core::Song>>> songs_in_folders(const Call& call, Window window);

}  // namespace kadenza::views::subsonic
