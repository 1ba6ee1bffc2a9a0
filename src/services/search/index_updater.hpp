// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

#include "core/error.hpp"
#include "core/task.hpp"
#include "services/search/search_index.hpp"

namespace kadenza::services::search {

/// Keeps an index up to date from a thread of its own: at start, and after every notify(). It rests for
/// `pause` after catching up, so a burst of uploads shares a few commits, unless catch_up() is waiting.
/// The destructor finishes the batch under way and stops.
class IndexUpdater {
 public:
  using OnError = std::function<void(const core::Error&)>;

  /// `on_error` hears of failed updates, which are tried again after a second.
  IndexUpdater(SearchIndex& index, OnError on_error,
               std::chrono::milliseconds pause = std::chrono::milliseconds(200));
  ~IndexUpdater();

  /// The catalogue has new rows. Never blocks.
  void notify();

  /// Whether searches see all rows that notify() has announced.
  bool current() const noexcept { return indexed_ >= notified_; }
  /// Waits, without blocking a thread, until searches see the rows announced before this call. False after
  /// `timeout`, and at once while updates fail or the index is not complete().
  core::Task<bool> catch_up(std::chrono::nanoseconds timeout);

 private:
  void run();

  SearchIndex& index_;
  const OnError on_error_;
  const std::chrono::milliseconds pause_;
  std::atomic<std::uint64_t> notified_{0};  // calls of notify()
  std::atomic<std::uint64_t> indexed_{0};   // how many of them the last commit covers
  std::atomic<bool> failing_{false};
  std::mutex mutex_;           // guards the three below
  std::uint64_t awaited_ = 0;  // the value of `indexed_` that catch_up() needs
  bool pending_ = true;
  bool stopping_ = false;
  std::condition_variable changed_;
  std::thread thread_;  // last, so that it starts when the rest is there
};

}  // namespace kadenza::services::search
