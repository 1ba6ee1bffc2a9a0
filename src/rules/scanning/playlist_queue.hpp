// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "core/error.hpp"

namespace kadenza::rules::scanning {

/// Orders the import of the playlist files that a scan found. A smart playlist may refer to other playlists,
/// so .nsp files come last, and one whose target is not imported yet is queued again. No I/O; one thread.
class PlaylistQueue {
 public:
  explicit PlaylistQueue(const std::vector<std::string>& paths);

  bool empty() const { return paths_.empty(); }
  /// Removes and returns the next path. The queue must not be empty.
  std::string pop();
  /// Queues the file again if importing the others may fix `error`. False if the error is final.
  bool retry(const std::string& path, const core::Error& error);

 private:
  std::deque<std::string> paths_;
  std::map<std::string, std::size_t> retries_;
};

}  // namespace kadenza::rules::scanning
