// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <mutex>
#include <string_view>

#include "core/unique_fd.hpp"
#include "views/http_options.hpp"

namespace kadenza::views {

/// Lowers the connection limits so that connections, each with one open file, leave descriptors for the rest
/// of the node. Reads RLIMIT_NOFILE.
HttpLimits within_descriptor_limit(HttpLimits limits);

/// Keeps a file descriptor in reserve, so that the server can still reject connections when the process has
/// run out. Otherwise accept() would fail and clients would hang in the backlog. Thread-safe.
class SpareDescriptor {
 public:
  SpareDescriptor();

  /// Accepts the pending connections of a non-blocking listener, sends each `response` and closes it.
  /// Returns how many there were.
  unsigned reject_pending(int listener, std::string_view response);

 private:
  std::mutex mutex_;
  core::UniqueFd spare_;
};

}  // namespace kadenza::views
