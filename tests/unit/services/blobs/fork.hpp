// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <filesystem>
#include <iterator>
#include <thread>

#include <unistd.h>

namespace kadenza::services::blobs {

/// Forks once all other threads have exited. Returns -1 on failure, or if one is still running after 30 s.
///
/// A closed store's detached disk threads take AddressSanitizer's allocator locks as they exit. A child that
/// inherits such a lock deadlocks.
inline pid_t fork_single_threaded() {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (std::distance(std::filesystem::directory_iterator("/proc/self/task"), {}) > 1) {
    if (std::chrono::steady_clock::now() > deadline) return -1;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return ::fork();
}

}  // namespace kadenza::services::blobs
