// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/repair/declined_copies.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <utility>

#include "core/amendments.hpp"
#include "core/holds.hpp"

namespace kadenza::distributed::repair {
namespace {

/// A scan drops the old file's reference, asks the replicas about it, and then releases it.
constexpr core::Duration kReleaseDelayMax = std::chrono::seconds(15);
constexpr std::size_t kDeclinedRowsPerRead = 500;

bool has_old_tags(const core::Song& row) {
  const auto release = core::release_of(row);
  return release && release->proof == core::Release::Proof::kSameAudio;
}

}  // namespace

/// A node that has taken the folder over is named only by a later version.
core::Task<bool> DeclinedCopies::is_from_own_folder(core::Song hold) {
  constexpr int kVersionsMax = 16;
  const auto self = parts_.directory.self().id;
  for (int version = 0; version < kVersionsMax; ++version) {
    const auto release = core::release_of(hold);
    if ((release ? release->folder_node : hold.source) == self) co_return true;
    if (!release || !release->successor) break;
    std::vector ids{*release->successor};
    auto next = co_await parts_.rows->rows(std::move(ids));
    if (!next || next->empty()) break;
    hold = std::move(next->front());
  }
  co_return false;
}

void DeclinedCopies::note_gone(const core::Song& record) {
  if (!core::Hold::of(record)) return;
  const std::lock_guard lock(mutex_);
  undecided_until_[record.id] = parts_.clock.now() + std::min(kReleaseDelayMax, parts_.grace);
}

void DeclinedCopies::forget(const core::Song& row) {
  const std::lock_guard lock(mutex_);
  for (auto& [node, copies] : by_node_) copies.erase(held_song(row).version);
}

core::Task<DeclinedCopies::Deferred> DeclinedCopies::deferred_among(std::span<const HeldCopy> copies) {
  Deferred deferred;
  while (parts_.rows != nullptr && !copies.empty()) {
    std::vector<core::SongId> ids;
    for (; !copies.empty() && ids.size() < kDeclinedRowsPerRead; copies = copies.subspan(1)) {
      const RowVersion& theirs = copies.front().version;
      if (!parts_.is_deferred(theirs.version, {})) continue;
      if (const auto ours = parts_.held.find(theirs.id); ours && ours->version == theirs) continue;
      deferred.try_emplace(theirs.id);
      ids.push_back(theirs.id);
    }
    if (ids.empty()) break;
    const auto rows = co_await parts_.rows->rows(std::move(ids));
    if (!rows) continue;
    for (const core::Song& row : *rows) {
      const auto hold = core::Hold::of(row);
      if (!hold || !core::is_active_hold(row)) continue;
      deferred[row.id] = hold->folder;
      if (!parts_.is_deferred(held_song(row).version.version, hold->folder)) deferred.erase(row.id);
    }
  }
  co_return deferred;
}

core::Task<DeclinedCopies::Reasons> DeclinedCopies::among(std::vector<HeldCopy> copies) {
  const auto deferred = co_await deferred_among(copies);
  co_return co_await reasons_of(std::move(copies), deferred);
}

core::Task<DeclinedCopies::Reasons> DeclinedCopies::reasons_of(std::vector<HeldCopy> copies,
                                                               const Deferred& deferred) {
  Reasons reasons;
  while (parts_.rows != nullptr && !copies.empty()) {
    std::vector<core::SongId> ids;
    for (; !copies.empty() && ids.size() < kDeclinedRowsPerRead; copies.pop_back()) {
      const RowVersion& theirs = copies.back().version;
      const auto ours = parts_.held.find(theirs.id);
      if (deferred.contains(theirs.id)) {
        reasons[theirs.id] = Reason::kDeferred;
        continue;
      }
      if (!ours) ids.push_back(theirs.id);
      if (ours && ours->version != theirs && parts_.referenced.is_current(theirs.id))
        reasons[theirs.id] = Reason::kOutdated;
    }
    if (ids.empty()) break;
    const auto rows = co_await parts_.rows->rows(ids);
    if (!rows) continue;
    for (const core::Song& row : *rows) {
      if (has_old_tags(row)) {
        const bool own = co_await is_from_own_folder(row);
        if (own) reasons[row.id] = core::is_expired(row) ? Reason::kOutdated : Reason::kOldTags;
      } else if (const std::lock_guard lock(mutex_); undecided_until_.contains(row.id)) {
        reasons[row.id] = Reason::kUndecided;
      }
    }
  }
  co_return reasons;
}

core::Task<void> DeclinedCopies::filter(core::NodeId other, Differences& found) {
  const auto deferred = co_await deferred_among(found.missing);
  const auto reasons = co_await reasons_of(found.missing, deferred);
  const std::lock_guard lock(mutex_);
  if (const auto known = by_node_.find(other); known != by_node_.end()) {
    std::erase_if(found.lacking, [&copies = known->second](const core::SongId& id) {
      const auto gone = copies.find(id);
      if (gone) copies.erase(gone->version);
      return gone.has_value();
    });
  }
  std::erase_if(found.missing, [&](const HeldCopy& copy) {
    const auto reason = reasons.find(copy.version.id);
    if (reason == reasons.end()) return false;
    found.bytes -= std::min(found.bytes, copy.bytes);
    if (parts_.held.find(copy.version.id)) return true;
    const auto folder = deferred.find(copy.version.id);
    if (folder != deferred.end()) deferred_[folder->second].push_back(copy.version);
    if (reason->second == Reason::kOldTags || folder != deferred.end())
      by_node_.try_emplace(other, parts_.partition_bits).first->second.put(copy);
    return true;
  });
}

core::Task<bool> DeclinedCopies::refresh() {
  bool undecided = false;
  {
    const std::lock_guard lock(mutex_);
    const auto now = parts_.clock.now();
    std::erase_if(undecided_until_, [now](const auto& entry) { return entry.second <= now; });
    undecided = !undecided_until_.empty();
    for (auto& of_folder : deferred_) {
      std::erase_if(of_folder.second, [&](const RowVersion& copy) {
        if (parts_.is_deferred(copy.version, of_folder.first)) return false;
        for (auto& entry : by_node_) entry.second.erase(copy);
        return true;
      });
      of_folder.second.shrink_to_fit();
    }
    if (by_node_.empty()) changes_.reset();
  }
  if (parts_.rows == nullptr) co_return undecided;
  RowCursor::Visitor forget_changed = [this](const core::Song& row) {
    if (!has_old_tags(row) || core::is_expired(row)) forget(row);
  };
  co_await changes_.advance(*parts_.rows, std::move(forget_changed));
  co_return undecided;
}

const HeldCopies* DeclinedCopies::of(const core::NodeId& other) const {
  const std::lock_guard lock(mutex_);
  const auto found = by_node_.find(other);
  return found == by_node_.end() ? nullptr : &found->second;
}

std::vector<placement::Partition> DeclinedCopies::partitions() const {
  auto all = parts_.held.partitions();
  const std::lock_guard lock(mutex_);
  for (const auto& [node, copies] : by_node_) {
    std::vector<placement::Partition> both;
    std::ranges::set_union(all, copies.partitions(), std::back_inserter(both));
    all = std::move(both);
  }
  return all;
}

}  // namespace kadenza::distributed::repair
