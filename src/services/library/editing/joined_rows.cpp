// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/joined_rows.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/holds.hpp"
#include "core/song_owner.hpp"
#include "services/library/holds/alternates.hpp"

namespace kadenza::services::library {

using core::Result;
using core::Song;
using core::Task;

namespace {

constexpr std::size_t kJoinedRowsPerPage = 100;

enum class Keeps : std::uint8_t { kNothing, kInTrash, kNameOnly, kFile };

Keeps what_it_keeps(const Song& row) {
  const bool released = row.removed || core::release_of(row);
  if (core::is_expired(row) || (row.missing && row.hidden())) return Keeps::kNothing;
  if (released) return Keeps::kInTrash;
  return row.missing ? Keeps::kNameOnly : Keeps::kFile;
}

/// The merge of two rows, with the record and the state of `kept`.
Song prevailing(const Editing& editing, const Song& kept, const Song& other) {
  Song row = catalogue::merged_row(kept, other);
  Song record = core::as_stored(kept);
  if (what_it_keeps(kept) == Keeps::kNothing ||
      (core::as_stored(row) == record && what_it_keeps(row) == what_it_keeps(kept)))
    return row;
  record.stamp = row.stamp + 1;
  row = core::amended(record, core::amendments_of(row));
  if (row.missing != kept.missing) row = core::with_missing(row, kept.missing, editing.clock.wall_now());
  if (row.source != kept.source) row = core::with_source(row, kept.source);
  const auto release = core::release_of(kept);
  if (release || (row.attachment && core::release_of(row))) return with_release(editing, row, release);
  // A removal from before 0.6.0 names no version.
  if (row.removed && !kept.removed)
    return with_amendments(editing, row, {{std::string(core::kRemovedField), ""}});
  return row;
}

bool prevails(const Song& a, const Song& b) {
  if (what_it_keeps(a) != what_it_keeps(b)) return what_it_keeps(a) > what_it_keeps(b);
  return catalogue::wins_over(a, b);
}

Song joined_row(const Editing& editing, const Song& a, const Song& b) {
  return prevails(a, b) ? prevailing(editing, a, b) : prevailing(editing, b, a);
}

/// The holds that these songs' files need and would not get by being displaced: those of removed songs must
/// be released, and either side may have released one for the same file in its own past.
Task<Result<std::vector<Song>>> holds_for_losers(const Editing& editing, const ClusterRows& cluster,
                                                 std::vector<Song> losers) {
  std::vector<Song> holds;
  if (losers.empty()) co_return holds;
  std::vector<core::SongId> ids;
  ids.reserve(losers.size());
  for (const Song& loser : losers) ids.push_back(core::Hold{loser.id}.id(loser.audio));
  KADENZA_CO_TRY(auto known, co_await cluster.read(ids));
  KADENZA_CO_TRY(const auto local, co_await editing.rows.rows(ids));
  known.insert(known.end(), local.begin(), local.end());
  for (const Song& loser : losers) {
    const Song ordinary = core::song_hold({.song = loser}).song;
    const auto release = core::release_of(loser);
    Song hold = release ? with_release(editing, ordinary, release) : ordinary;
    for (const Song& other : known) {
      if (other.id == hold.id) hold = joined_row(editing, hold, other);
    }
    if (hold != ordinary) holds.push_back(std::move(hold));
  }
  co_return holds;
}

Task<Result<void>> prepare_page(const Editing& editing, const ClusterRows& cluster,
                                const std::function<std::string(const std::string&)>& new_key,
                                std::vector<core::SongId> ids) {
  KADENZA_CO_TRY(const auto ours, co_await editing.rows.rows(ids));
  KADENZA_CO_TRY(const auto theirs, co_await cluster.read(ids));
  std::vector<Song> changed, losers, restamped;
  for (const Song& before : ours) {
    const auto other = std::ranges::find(theirs, before.id, &Song::id);
    const bool is_shared = other != theirs.end();
    // An interrupted attempt may have taken the cluster's record, whose owner is one of its own users.
    const bool is_ours = !is_shared || other->first_stored != before.first_stored;
    Song row = before;
    if (is_ours && !row.owner.empty() && new_key(row.owner) != row.owner)
      row = core::with_owner(row, new_key(row.owner));
    if (is_shared) {
      const Song& loser = prevails(row, *other) ? *other : row;
      if (row.audio != other->audio && !loser.missing && !core::is_expired(loser)) losers.push_back(loser);
      Song joined = joined_row(editing, row, *other);
      if (joined != catalogue::merged_row(row, *other)) row = std::move(joined);
      if (row.first_stored == other->first_stored && row.audio == other->audio && row.stamp > other->stamp)
        restamped.push_back(row);
    }
    if (row != before) changed.push_back(std::move(row));
  }
  KADENZA_CO_TRY(const auto holds, co_await holds_for_losers(editing, cluster, std::move(losers)));
  // Ahead of the songs, which are in other shards: a replica looks at the hold when it displaces the file.
  if (!holds.empty()) KADENZA_CO_TRY_VOID(co_await cluster.write(holds));
  // Repair copies records, and this node's would displace the cluster's on a replica that lacks the new
  // stamp.
  if (!restamped.empty()) KADENZA_CO_TRY_VOID(co_await cluster.write(std::move(restamped)));
  changed.insert(changed.begin(), holds.begin(), holds.end());
  if (!changed.empty()) KADENZA_CO_TRY_VOID(co_await editing.rows.merge(std::move(changed)));
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> prepare_joined_rows(const Editing& editing, ClusterRows cluster,
                                       std::function<std::string(const std::string&)> new_key) {
  // All ids first, because a row changes its shard with its record.
  std::vector<core::SongId> all;
  for (std::uint32_t shard = 0; shard < catalogue::kShards; ++shard) {
    for (core::SongId after;; after = all.back()) {
      KADENZA_CO_TRY(const auto versions, co_await editing.rows.versions(shard, after, kMergedMax));
      for (const auto& version : versions) all.push_back(version.id);
      if (versions.size() < kMergedMax) break;
    }
  }
  while (!all.empty()) {
    const auto first = all.end() - static_cast<std::ptrdiff_t>(std::min(all.size(), kJoinedRowsPerPage));
    std::vector<core::SongId> page(first, all.end());
    all.erase(first, all.end());
    KADENZA_CO_TRY_VOID(co_await prepare_page(editing, cluster, new_key, std::move(page)));
  }
  co_return Result<void>();
}

}  // namespace kadenza::services::library
