// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/scanning/playlist_queue.hpp"

#include <algorithm>
#include <utility>

#include "core/message_ids.hpp"
#include "rules/ingest/playlist_files.hpp"
#include "rules/smart/rules.hpp"

namespace kadenza::rules::scanning {

PlaylistQueue::PlaylistQueue(const std::vector<std::string>& paths) : paths_(paths.begin(), paths.end()) {
  std::ranges::stable_partition(paths_, [](const std::string& path) { return !ingest::is_nsp_name(path); });
}

std::string PlaylistQueue::pop() {
  std::string path = std::move(paths_.front());
  paths_.pop_front();
  return path;
}

bool PlaylistQueue::retry(const std::string& path, const core::Error& error) {
  if (!error.detail.is(core::message_ids::kSmartPlaylistReferenceUnknown)) return false;
  // Each round resolves at least one level of nesting.
  if (++retries_[path] > smart::kPlaylistDepthMax) return false;
  paths_.push_back(path);
  return true;
}

}  // namespace kadenza::rules::scanning
