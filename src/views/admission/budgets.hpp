// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>

#include "core/error.hpp"
#include "core/semaphore.hpp"
#include "views/http_options.hpp"

namespace kadenza::views {

/// A request or response body up to this size needs no permit. The connection limit bounds their sum, and
/// logins and small responses keep working when a budget is exhausted.
inline constexpr std::size_t kUnbudgetedBytes = 8 * 1024;

/// The memory that all requests share (docs/reference/http-limits.md). Each kind of work has its own budget,
/// so that none can starve another. Thread-safe; must outlive the connections.
struct Budgets {
  explicit Budgets(const HttpLimits& limits)
      : cover_loads(limits.cover_loads),
        queries(limits.queries),
        large_json_bodies(limits.large_json_bodies),
        large_upload_buffers(limits.large_upload_buffers),
        upload_cover_bytes(limits.upload_cover_bytes),
        small_response_bytes(limits.unread_bytes / 3),
        large_response_bytes(limits.unread_bytes - limits.unread_bytes / 3) {}

  core::Semaphore& for_response(std::size_t bytes) {
    constexpr std::size_t kSmallBytesMax = 1024 * 1024;
    return bytes <= kSmallBytesMax ? small_response_bytes : large_response_bytes;
  }

  core::Semaphore cover_loads;
  core::Semaphore queries;
  core::Semaphore large_json_bodies;
  core::Semaphore large_upload_buffers;
  core::Semaphore upload_cover_bytes;
  core::Semaphore small_response_bytes;
  core::Semaphore large_response_bytes;
  core::Semaphore imports{2};  ///< of personal data; each holds its file's tracks in memory
};

/// The error for a request that got no permit in time.
inline core::Error overloaded() {
  return {core::Errc::kUnavailable,
          core::message("node_busy", "The node is busy with other requests; try again in a moment.")};
}

}  // namespace kadenza::views
