// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>

#include "core/clock.hpp"
#include "core/task.hpp"

namespace kadenza::distributed::replication {

/// Limits the bytes that copies have requested from one node and not yet written. The limit follows the
/// measured delivery rate, so that a distant fast link stays full and the queue of a slow one stays short. It
/// shrinks when other traffic adds delay, which puts control messages and playback first.
/// Thread-safe; shared by its slots.
class ReadWindow : public std::enable_shared_from_this<ReadWindow> {
 public:
  static constexpr std::uint64_t kBytesMin = 16U << 10U;
  static constexpr std::uint64_t kBytesMax = 4U << 20U;

  /// Permission for one read; counts against the window until it is destroyed. One user at a time.
  class Slot {
   public:
    Slot(std::shared_ptr<ReadWindow> window, std::uint64_t bytes, std::uint64_t delivered);
    Slot(const Slot&) = delete;
    Slot& operator=(const Slot&) = delete;
    ~Slot();

    std::uint64_t bytes() const noexcept { return bytes_; }
    /// Returns how long to keep the slot idle: even the smallest window can be too much for a congested link.
    core::Duration delivered(std::uint64_t bytes, core::Duration elapsed);
    void timed_out();

   private:
    const std::shared_ptr<ReadWindow> window_;
    const std::uint64_t bytes_;
    const std::uint64_t delivered_before_;
  };

  /// A slot for at most `wanted` bytes, first come, first served. The caller must hold no other slot.
  /// Throws when cancelled.
  core::Task<std::unique_ptr<Slot>> acquire(std::uint64_t wanted);
  /// Null when the window is full or others are waiting.
  std::unique_ptr<Slot> try_acquire(std::uint64_t wanted);

 private:
  class Waiter;

  // With the lock held:
  std::unique_ptr<Slot> grant(std::uint64_t wanted);
  void wake_next();

  std::mutex mutex_;  // guards all below
  std::uint64_t limit_ = 7 * kBytesMin;
  std::uint64_t in_use_ = 0;
  std::uint64_t delivered_ = 0;
  core::Duration base_delay_ = std::chrono::seconds(1);  ///< of the fastest read
  std::deque<Waiter*> waiters_;
};

}  // namespace kadenza::distributed::replication
