// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/repair/referenced_copies.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

#include "core/amendments.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"

namespace kadenza::distributed::repair {
namespace {

using services::blobs::ReferenceState;

constexpr std::size_t kReferencesPerPage = 500;

std::vector<std::vector<core::SongId>> pages_of(std::span<const core::SongId> ids) {
  std::vector<std::vector<core::SongId>> pages;
  while (!ids.empty()) {
    const auto page = ids.first(std::min(ids.size(), kReferencesPerPage));
    pages.emplace_back(page.begin(), page.end());
    ids = ids.subspan(page.size());
  }
  return pages;
}

}  // namespace

void ReferencedCopies::note(const core::Song& song) {
  if (parts_.references == nullptr || parts_.rows == nullptr) return;
  const bool referenced = parts_.references->state(song.audio) != ReferenceState::kNone;
  const std::lock_guard lock(mutex_);
  if (!referenced) {
    entries_.erase(song.id);
    return;
  }
  auto& entry = entries_[song.id];
  if (entry.audio != song.audio) entry.unavailable_since.reset();
  entry.audio = song.audio;
  entry.bytes = song.size;
  entry.of_folder = !core::Hold::of(song).value_or(core::Hold()).folder.empty();
  entry.kind = Kind::kPending;
  entry.resolved = false;
  stale_.insert(song.id);
}

bool ReferencedCopies::note_removed(const core::Song& song) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(song.id);
  if (found == entries_.end() || found->second.audio != song.audio) return false;
  entries_.erase(found);
  lost_ = true;
  return true;
}

std::vector<HeldCopy> ReferencedCopies::uncounted() const {
  const std::lock_guard lock(mutex_);
  std::vector<HeldCopy> found;
  for (const auto& [id, entry] : entries_) {
    if (entry.kind == Kind::kUncounted && !entry.unavailable_since)
      found.push_back(held_song({.id = id, .size = entry.bytes, .audio = entry.audio}));
  }
  return found;
}

ReferencedCopies::Kind ReferencedCopies::kind(const core::SongId& id) const {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(id);
  if (found == entries_.end()) return Kind::kStored;
  const auto& entry = found->second;
  const bool failed =
      entry.kind == Kind::kCounted && parts_.references->state(entry.audio) != ReferenceState::kAvailable;
  return failed ? Kind::kUnavailable : entry.kind;
}

bool ReferencedCopies::is_current(const core::SongId& id) const {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(id);
  return found != entries_.end() && found->second.kind == Kind::kCounted && found->second.current;
}

core::Task<bool> ReferencedCopies::refresh() {
  bool idle = false;
  {
    const std::lock_guard lock(mutex_);
    idle = entries_.empty();
  }
  if (idle) {
    changes_.reset();
  } else {
    co_await parts_.references->recheck();
    co_await follow_rows();
    std::vector<core::SongId> stale;
    {
      const std::lock_guard lock(mutex_);
      stale.assign(stale_.begin(), stale_.end());
    }
    for (auto& page : pages_of(stale)) co_await resolve(std::move(page));
    const auto unclaimed = classify();
    for (auto& page : pages_of(unclaimed)) co_await claim(std::move(page));
  }
  const std::lock_guard lock(mutex_);
  co_return std::exchange(lost_, false);
}

/// A row's source can change at any time.
core::Task<void> ReferencedCopies::follow_rows() {
  return changes_.advance(*parts_.rows, [this](const core::Song& row) {
    const std::lock_guard lock(mutex_);
    if (entries_.contains(row.id)) stale_.insert(row.id);
  });
}

core::Task<void> ReferencedCopies::resolve(std::vector<core::SongId> ids) {
  std::vector<core::Digest> files;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& id : ids) stale_.erase(id);
    std::erase_if(ids, [this](const core::SongId& id) { return !entries_.contains(id); });
    for (const auto& id : ids) files.push_back(entries_.at(id).audio);
  }
  const auto stored = co_await parts_.references->stored(files);
  const auto rows = co_await parts_.rows->rows(ids);
  const std::lock_guard lock(mutex_);
  if (!stored || !rows) {
    stale_.insert(ids.begin(), ids.end());
    co_return;
  }
  std::map<core::SongId, const core::Song*> by_id;
  for (const auto& row : *rows) by_id.emplace(row.id, &row);
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const auto found = entries_.find(ids[i]);
    if (found == entries_.end() || stale_.contains(ids[i])) continue;
    auto& entry = found->second;
    const auto row = by_id.find(ids[i]);
    // A record that has lost its id to other audio is this node's alone, until the winner takes its place.
    entry.current = row != by_id.end() && row->second->audio == entry.audio;
    entry.source = entry.current ? row->second->source : parts_.directory.self().id;
    entry.stored = (*stored)[i];
    entry.resolved = true;
  }
}

/// `counts_all`: this node is no replica, and has only to hand its songs off.
ReferencedCopies::Kind ReferencedCopies::kind_now(Entry& entry, bool available, bool counts_all) const {
  const auto now = parts_.clock.now();
  if (available) entry.unavailable_since.reset();
  if (!available && !entry.unavailable_since) entry.unavailable_since = now;
  // A folder's file may also be stored here, as lyrics or a cover. That must not pass for its only backup.
  const bool needs_backup = available && entry.of_folder && entry.source == parts_.directory.self().id &&
                            parts_.settings.replicas() == 1;
  if (entry.stored && !needs_backup) return Kind::kStored;
  const bool is_source = !entry.source || entry.source == parts_.directory.self().id;
  if (!is_source && !counts_all) return Kind::kUncounted;
  if (available) return Kind::kCounted;
  return counts_all || now - *entry.unavailable_since < parts_.grace ? Kind::kUnavailable : Kind::kUncounted;
}

std::vector<core::SongId> ReferencedCopies::classify() {
  const auto& self = parts_.directory.self();
  const bool counts_all = self.capacity_class == 0 || parts_.directory.is_leaving();
  // After a start, a member that has not been heard yet may be there all the same.
  const bool knows_members = !counts_all && parts_.clock.now() - started_ > parts_.grace;
  std::set<core::NodeId> present{self.id};
  for (const auto& member : parts_.directory.members()) present.insert(member.contact.id);

  std::vector<core::SongId> unclaimed;
  const std::lock_guard lock(mutex_);
  for (auto next = entries_.begin(); next != entries_.end();) {
    const auto current = next++;
    auto& [id, entry] = *current;
    const auto state = parts_.references->state(entry.audio);
    if (!entry.resolved) continue;
    const bool available = state == ReferenceState::kAvailable;
    if (available && !entry.stored && !entry.of_folder &&
        (!entry.source || (knows_members && !present.contains(*entry.source)))) {
      unclaimed.push_back(id);
      entry.source = self.id;
      stale_.insert(id);  // in case the claim fails
    }
    const auto kind = kind_now(entry, available, counts_all);
    if (const auto before = std::exchange(entry.kind, kind); before != kind) {
      const auto copy = held_song({.id = id, .size = entry.bytes, .audio = entry.audio});
      if (kind == Kind::kUncounted) {
        parts_.held.erase(copy.version);
      } else {
        parts_.held.put(copy);
      }
      if (kind == Kind::kUnavailable || kind == Kind::kUncounted) {
        parts_.promises.doubted(id);
        lost_ |= before == Kind::kCounted || before == Kind::kUnavailable;
      }
    }
    if (state == ReferenceState::kNone && entry.stored) entries_.erase(current);
  }
  return unclaimed;
}

core::Task<void> ReferencedCopies::claim(std::vector<core::SongId> ids) {
  auto rows = co_await parts_.rows->rows(std::move(ids));
  if (!rows) co_return;
  std::erase_if(*rows, [this](const core::Song& row) {
    return parts_.references->state(row.audio) != ReferenceState::kAvailable;
  });
  for (auto& row : *rows) row = core::with_source(row, parts_.directory.self().id);
  const auto merged = co_await parts_.rows->merge(std::move(*rows));
  if (!merged) core::log::warn("cannot name this node as the source of its songs: {}", merged.error().detail);
}

}  // namespace kadenza::distributed::repair
