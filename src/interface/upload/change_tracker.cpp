// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/change_tracker.hpp"

#include <utility>

namespace kadenza::interface {

std::vector<UploadFile> ChangeTracker::due(std::vector<UploadFile> files, Time now) {
  // A share that was unmounted for a while need not be read again.
  static constexpr std::chrono::hours kRememberMissing{24};
  pending_ = 0;
  std::erase_if(files, [&](const UploadFile& file) {
    const auto [position, is_new] = entries_.try_emplace(file.path);
    Entry& entry = position->second;
    if (is_new || entry.stamp != file.stamp) entry = {file.stamp, now + settle_, now};
    entry.seen = now;
    if (!entry.finished) ++pending_;
    return entry.finished || now < entry.due;
  });
  std::erase_if(entries_, [&](const auto& item) {
    const Entry& entry = item.second;
    return entry.seen != now && (!entry.finished || now - entry.seen > kRememberMissing);
  });
  return files;
}

void ChangeTracker::finish(const std::string& path, const core::Error* refusal, Time now) {
  using core::Errc;
  constexpr int kAttemptsMax = 3;
  constexpr std::chrono::minutes kRefusalRetryDelay{1};
  Entry& entry = entries_.at(path);
  const bool definite = refusal == nullptr || refusal->code == Errc::kMissingTags ||
                        refusal->code == Errc::kUnsupportedMedia || refusal->code == Errc::kDamagedMedia ||
                        refusal->code == Errc::kTooLarge || entry.stamp.size == 0;
  ++entry.attempts;
  entry.finished = definite || entry.attempts >= kAttemptsMax;
  entry.due = now + kRefusalRetryDelay;
}

void ChangeTracker::reopen(const std::string& path) {
  const auto entry = entries_.find(path);
  if (entry != entries_.end() && entry->second.finished)
    entry->second = {entry->second.stamp, {}, entry->second.seen};
}

bool ChangeTracker::is_finished(const std::string& path) const {
  const auto entry = entries_.find(path);
  return entry != entries_.end() && entry->second.finished;
}

Exclusions ChangeTracker::unreported(Exclusions excluded) {
  const auto previous = std::exchange(reported_, {});
  const auto known = [&](const std::string& path) {
    reported_.insert(path);
    return previous.contains(path);
  };
  std::erase_if(excluded.refused, [&](const auto& item) { return known(item.first); });
  std::erase_if(excluded.hidden_folders, known);
  std::erase_if(excluded.hidden_files, known);
  std::erase_if(excluded.ignored, known);
  if (!std::exchange(first_scan_, false)) excluded.other_files.clear();
  return excluded;
}

}  // namespace kadenza::interface
