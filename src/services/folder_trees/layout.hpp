// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/ids.hpp"
#include "rules/ingest/known_files.hpp"

/// Sorts the files of a file list into directories. It knows nothing of the catalogue. No I/O; one thread.
namespace kadenza::services::folder_trees {

/// Deeper files are left out.
inline constexpr std::size_t kDepthMax = 100;

struct Layout {
  struct Entry {
    core::SongId song;
    std::string name;
    std::uint16_t track = 0;  ///< as in core::FolderTree::Entry
  };
  struct Directory {
    std::uint64_t path = 0;  ///< as in core::DirectoryId
    std::string name;
    std::uint32_t parent = 0;
    std::uint32_t own_end = 0;  ///< its entries start where those of the directory before it end
  };

  std::vector<Directory> directories;  ///< depth first, from the root
  std::vector<Entry> entries;
};

class LayoutBuilder {
 public:
  /// Takes the entries of a file list in its order. Only present files with songs count.
  void add(const std::string& path, const rules::ingest::KnownFile& file);
  /// Sorts by the Unicode Collation Algorithm, with digits as numbers. `encoding` is that of names that are
  /// not UTF-8; empty = detect.
  Layout finish(const std::string& encoding) &&;

 private:
  struct Node {
    std::map<std::string, Node> directories;
    std::map<std::string, std::vector<core::SongId>> files;
  };
  class Writer;

  Node root_;
};

}  // namespace kadenza::services::folder_trees
