// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "services/library/editing/editing.hpp"
#include "services/library/health_check.hpp"
#include "services/library/referenced_songs.hpp"

namespace kadenza::services::library {

/// Counts the copies of a folder's files, for ReferencedSongs::backup(). Copies are counted anew each time.
/// Reading the holds' rows would take most of that time, so which of them are active is remembered, and
/// updated from the catalogue's changes. Thread-safe; `editing` outlives it.
class HeldCopyCounter {
 public:
  explicit HeldCopyCounter(const Editing& editing) : editing_(editing) {}

  /// Returns one result per file, in the order of `files`, and adds each copy to its node's `songs`. Fails if
  /// this node cannot read its catalogue or its store.
  core::Task<core::Result<std::vector<Backup::File>>> count(std::string folder,
                                                            std::span<const FileSong> files,
                                                            std::span<NodeInventory> others);

 private:
  struct Remembered {
    using Hold = std::pair<core::SongId, bool>;  ///< true: active

    /// Null if unknown.
    bool* find(const core::SongId& id);

    std::uint64_t sequence = 0;  ///< of the catalogue
    std::vector<Hold> holds;     ///< sorted
  };

  /// What is remembered of the folder, as of now.
  core::Task<core::Result<Remembered>> recall(std::string folder);
  core::Task<core::Result<std::vector<bool>>> are_active(std::string folder,
                                                         std::span<const core::SongId> holds);

  const Editing& editing_;
  std::mutex mutex_;                              // guards the one below
  std::map<std::string, Remembered> remembered_;  ///< by folder
};

}  // namespace kadenza::services::library
