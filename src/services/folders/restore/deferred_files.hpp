// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/ids.hpp"

namespace kadenza::services::folders {

/// The files that repair does not copy to this node, because a restore will write them to a library folder.
/// It also tells repair which folders are this node's. Thread-safe.
class DeferredFiles {
 public:
  /// The first 64 bits of the hash, by which repair knows a file.
  static std::uint64_t key_of(const core::Digest& hash) {
    std::uint64_t key = 0;
    for (std::size_t i = 0; i < sizeof key; ++i) key = key << 8U | hash.bytes[i];
    return key;
  }

  /// For the time until the file lists have been read.
  void defer_all() {
    const std::scoped_lock lock(mutex_);
    keys_.reset();
  }
  void defer_only(std::vector<std::uint64_t> keys, std::set<std::string> folders) {
    std::ranges::sort(keys);
    const std::scoped_lock lock(mutex_);
    keys_ = std::move(keys);
    restored_folders_ = std::move(folders);
  }
  /// `folder`, unless empty, holds the file. The backup of a folder that is not being restored does not wait.
  bool contains(std::uint64_t key, const std::string& folder) const {
    const std::scoped_lock lock(mutex_);
    if (!keys_) return true;
    return (folder.empty() || restored_folders_.contains(folder)) && std::ranges::binary_search(*keys_, key);
  }

  void set_own_folder(const std::string& id, bool is_read) {
    const std::scoped_lock lock(mutex_);
    std::erase(own_folders_, id);
    if (is_read) own_folders_.push_back(id);
  }

  std::vector<std::string> own_folders() const {
    const std::scoped_lock lock(mutex_);
    return own_folders_;
  }

 private:
  mutable std::mutex mutex_;
  std::vector<std::string> own_folders_;
  std::set<std::string> restored_folders_;
  std::optional<std::vector<std::uint64_t>> keys_{std::in_place};  ///< none: every file
};

}  // namespace kadenza::services::folders
