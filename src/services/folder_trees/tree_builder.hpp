// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/folder_tree.hpp"
#include "core/song.hpp"
#include "services/folder_trees/layout.hpp"

namespace kadenza::services::folder_trees {

/// Joins a layout with the catalogue, a batch of songs at a time, and leaves out what the catalogue does not
/// list. No I/O; one thread.
///
/// A directory is an album if all songs below it are on that album. Otherwise it is an artist if all of them
/// are listed under that artist. One that only wraps a subdirectory may be either, as in "Ana/Debut/FLAC", so
/// there the names decide. Its cover is that of its first song with one.
class TreeBuilder {
 public:
  explicit TreeBuilder(std::shared_ptr<const Layout> layout);

  /// The songs to look up next; empty after the last.
  std::vector<core::SongId> wanted() const;
  /// The result of that lookup.
  void add(std::span<const std::optional<core::Song>> songs);
  core::FolderTree finish() &&;

 private:
  /// What all songs of a directory have in common.
  struct Shared {
    bool has_songs = false;
    std::optional<core::ItemRef> album, artist;
    std::string album_name, artist_name;  ///< of one song

    void merge(const Shared& other);
  };

  void add_song(const Layout::Entry& entry, const core::Song& song);
  /// Needs the items of its subdirectories.
  bool is_album(const core::FolderTree::Directory& directory, const Shared& shared) const;

  const std::shared_ptr<const Layout> layout_;
  core::FolderTree tree_;  ///< has every directory of the layout until finish()
  std::vector<Shared> shared_;
  std::size_t next_entry_ = 0, directory_ = 0;
};

}  // namespace kadenza::services::folder_trees
