// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <cstddef>

namespace kadenza::views {

/// One request's share of what all requests have together; given back by its destruction. Any thread.
class Share {
 public:
  /// `taken`: by all of them; outlives this.
  Share(std::atomic<std::size_t>& taken, std::size_t size) : taken_(taken), size_(size) {
    taken_.fetch_add(size_);
  }
  Share(const Share&) = delete;
  Share& operator=(const Share&) = delete;
  ~Share() { taken_.fetch_sub(size_); }

 private:
  std::atomic<std::size_t>& taken_;
  const std::size_t size_;
};

}  // namespace kadenza::views
