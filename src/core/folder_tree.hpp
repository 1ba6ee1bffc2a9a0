// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/listeners/common.hpp"
#include "core/task.hpp"

/// The directories of the library folders that their owners have made browsable
/// (docs/design/decisions/folders.md).
namespace kadenza::core {

inline constexpr std::size_t kBrowsableFoldersMax = 256;
/// Smaller numbers are no folder's. Subsonic apps send those to mean the whole library.
inline constexpr std::uint32_t kFolderNumberMin = 1'000'000;

struct BrowsableFolder {
  std::uint32_t number = 0;  ///< the same on every node; below 2^31
  std::string name;          ///< has no part of the folder's path

  friend bool operator==(const BrowsableFolder&, const BrowsableFolder&) = default;
};

/// The same on every node, until the directory is renamed.
struct DirectoryId {
  std::uint32_t folder = 0;  ///< a BrowsableFolder::number
  std::uint64_t path = 0;    ///< a hash; 0 for the root

  static constexpr std::string_view kPrefix = "dir-";

  std::string text() const;
  static std::optional<DirectoryId> parse(std::string_view text);
};

/// The listed songs of one folder by directory. A directory without a listed song below it is absent. Names
/// are UTF-8 in NFC. Immutable, so any thread may read it.
struct FolderTree {
  struct Entry {
    SongId song;
    std::string_view name;    ///< of the file
    std::uint16_t track = 0;  ///< from 1 in a CUE image; otherwise 0
  };
  struct Directory {
    std::uint64_t path = 0;  ///< as in DirectoryId
    std::string_view name;
    std::uint32_t parent = 0;
    std::vector<std::uint32_t> children = {};  ///< in order
    /// Its own entries are from `first` to `own_end`, and those of its subdirectories follow up to `end`.
    std::uint32_t first = 0, own_end = 0, end = 0;
    std::chrono::milliseconds duration{0};
    std::optional<ItemRef> item = {};  ///< the album or artist that it is
    std::optional<SongId> cover_song = {};
    Digest cover = {};  ///< that of `cover_song`
  };

  BrowsableFolder folder;
  std::vector<Directory> directories;  ///< the root, and each directory after its parent
  std::vector<Entry> entries;          ///< in playing order
  std::vector<std::uint32_t> by_path;  ///< of `directories`
  std::vector<ItemRef> items;          ///< sorted: its songs, then their albums and artists
  std::shared_ptr<const void> names;   ///< owns the names
  WallTime built{};
  bool partial = false;  ///< too few nodes answered, so that entries may be missing

  const Directory& root() const { return directories.front(); }
  bool is_root(const Directory& directory) const { return &directory == &root(); }
  DirectoryId id_of(const Directory& directory) const { return {folder.number, directory.path}; }
  std::string_view name_of(const Directory& directory) const {
    return is_root(directory) ? folder.name : directory.name;
  }
  std::span<const Entry> own_entries(const Directory& directory) const {
    return std::span(entries).subspan(directory.first, directory.own_end - directory.first);
  }
  std::span<const Entry> entries_below(const Directory& directory) const {
    return std::span(entries).subspan(directory.first, directory.end - directory.first);
  }
  bool contains(const ItemRef& item) const { return std::ranges::binary_search(items, item); }
  /// Null if there is none.
  const Directory* find(std::uint64_t path) const;
  /// From the root to `directory`, both included.
  std::vector<const Directory*> path_to(const Directory& directory) const;
  std::vector<const Directory*> directories_of(const SongId& song) const;
};

/// Thread-safe. Results are at most half a minute old, unless the other nodes answer too slowly. Errors are
/// those of the document store and the library, and kUnavailable while the first read takes too long.
class FolderTrees {
 public:
  virtual ~FolderTrees() = default;

  /// By name.
  virtual Task<Result<std::vector<BrowsableFolder>>> folders(Deadline deadline) = 0;
  /// Fails with no_such_directory() unless the folder is browsable.
  virtual Task<Result<std::shared_ptr<const FolderTree>>> tree(std::uint32_t number, Deadline deadline) = 0;
};

std::unexpected<Error> no_such_directory();

}  // namespace kadenza::core
