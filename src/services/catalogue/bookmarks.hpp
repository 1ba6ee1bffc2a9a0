// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "core/music_library.hpp"

namespace kadenza::services::catalogue {

/// Paging by offset over lists that page by cursor: remembers the cursor at the end of each page, so that
/// the next page starts there. Thread-safe.
class Bookmarks {
 public:
  /// `list` names the list and `version` the state of the catalogue; `read` takes a PageRequest without
  /// offset.
  template <class T, class Read>
  core::Result<core::Page<T>> page(const std::string& list, std::uint64_t version,
                                   const core::PageRequest& wanted, Read read) {
    auto [offset, cursor] = nearest(list, version, wanted.offset);
    const auto end = wanted.offset + wanted.limit;
    core::Page<T> page;
    while (offset < end) {
      const bool skipping = offset < wanted.offset;
      const auto left = (skipping ? wanted.offset : end) - offset;
      const auto limit = static_cast<std::uint32_t>(std::min<std::uint64_t>(left, core::kPageLimitMax));
      KADENZA_TRY(auto part, read(core::PageRequest{limit, cursor}));
      offset += part.items.size();
      if (!skipping) std::ranges::move(part.items, std::back_inserter(page.items));
      cursor = std::move(part.next);
      if (cursor.empty()) break;
      remember(list, version, offset, cursor);
    }
    page.next = std::move(cursor);
    return page;
  }

 private:
  static constexpr std::size_t kBookmarksMax = 16'384;

  std::pair<std::uint64_t, std::string> nearest(const std::string& list, std::uint64_t version,
                                                std::uint64_t offset) {
    const std::lock_guard lock(mutex_);
    auto found = cursors_.upper_bound({list, offset});
    if (version != version_ || found == cursors_.begin() || (--found)->first.first != list) return {};
    return {found->first.second, found->second};
  }

  void remember(const std::string& list, std::uint64_t version, std::uint64_t offset,
                const std::string& cursor) {
    const std::lock_guard lock(mutex_);
    if (std::exchange(version_, version) != version || cursors_.size() >= kBookmarksMax) cursors_.clear();
    cursors_[{list, offset}] = cursor;
  }

  std::mutex mutex_;  // guards all below
  std::uint64_t version_ = 0;
  std::map<std::pair<std::string, std::uint64_t>, std::string> cursors_;
};

}  // namespace kadenza::services::catalogue
