// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <cstdint>
#include <utility>

#include "core/clock.hpp"

namespace kadenza::services::library {

/// What this thread has used so far: processor time, and whether it waited for the disk. Time in which others
/// had the processor does not count.
struct ThreadUse {
  core::Duration processor{};
  std::int64_t disk_reads = 0;

  static ThreadUse now();
};

/// Tells whether calls of one kind are so short that an event loop may run them itself: to hand a call to
/// another thread and back costs more than most searches take (docs/design/decisions/server.md).
/// A call is expected to take what those before it took on average, the last ones above all. The first ones
/// are expected to be long. Thread-safe.
class ShortCalls {
 public:
  /// For how long a call may hold up the others of its loop: a loop needs as long for some megabytes of a
  /// song.
  static constexpr core::Duration kShort = std::chrono::milliseconds(1);

  bool expected() const noexcept { return average_.load(std::memory_order_relaxed) <= kShort.count(); }

  /// Runs `work` on this thread and remembers what it took.
  template <class Work>
  auto run(Work&& work) {
    const auto before = ThreadUse::now();
    auto result = std::forward<Work>(work)();
    remember(before, ThreadUse::now());
    return result;
  }

  void remember(const ThreadUse& before, const ThreadUse& after) noexcept;

 private:
  /// ns. Of calls that end at the same time, some may not be counted.
  std::atomic<std::int64_t> average_{2 * kShort.count()};
};

}  // namespace kadenza::services::library
