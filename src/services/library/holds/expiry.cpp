// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/holds/expiry.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>
#include <vector>

#include "core/holds.hpp"
#include "core/log.hpp"
#include "services/catalogue/expiry_page.hpp"
#include "services/library/editing/conflicts.hpp"
#include "services/library/holds/expiry_guard.hpp"

namespace kadenza::services::library {

using core::Errc;
using core::Result;
using core::Song;
using core::Task;

namespace {

/// Enough for a slow disk to verify the largest file.
constexpr auto kExpiryStepTimeout = std::chrono::minutes(10);

bool is_cover_or_lyrics(const Song& row) {
  return row.attachment && !core::Hold::of(row);
}

/// Its expiry rests on the absence of any row that uses it.
bool needs_every_row(const Song& row) {
  return is_cover_or_lyrics(row) && !core::is_expired(row);
}

Task<Result<bool>> is_used_by_a_song(const Editing& editing, const Song& row) {
  if (!is_cover_or_lyrics(row)) co_return false;
  const auto query = RowQuery::of(RowQuery::By::kAttachment, row.id, 1);
  KADENZA_CO_TRY(const auto users, co_await editing.rows.find(query));
  co_return !users.empty();
}

/// A hold's row may have arrived without its record, as when the folder's node died between the two. The file
/// that is about to go may then be its last copy.
Task<Result<void>> keep_for_holds(const Editing& editing, const core::SongRecord& record, const Song& row) {
  KADENZA_CO_TRY(const auto rows, co_await rows_with_audio(editing, record.song.audio));
  std::vector<core::SongRecord> holds;
  for (const Song& other : rows) {
    if (other.missing && core::release_of(other)) continue;  // it went before it had a copy
    if (core::Hold::of(other) && !core::is_expired(other))
      holds.push_back({core::as_stored(other), record.chunks, {}});
  }
  // The expiry does not name the file of an earlier version, which a replica has if it missed the later one.
  if (record.song.audio != row.audio) holds.push_back(*core::hold_for_displaced(record, row, true, rows));
  for (auto& hold : holds) {
    const auto here = co_await editing.songs.record(hold.song.id);
    if (here && !catalogue::replaces(hold.song, (*here)->song)) continue;
    const bool adopted = co_await editing.songs.adopt(std::move(hold));
    if (!adopted) co_return core::fail(Errc::kUnavailable, "a hold on its file cannot be stored");
  }
  co_return Result<void>();
}

/// A replica that lacks a folder's new version still has the overwritten file as the song's. If it is full,
/// the new one fits only when that record goes too. If no folder has the new one any more, the record may be
/// all that the song can play.
Task<Result<void>> free_outdated_song(const Editing& editing, const Song& row) {
  const auto hold = core::Hold::of(row);
  if (!hold || hold->folder.empty()) co_return Result<void>();
  const auto record = co_await editing.songs.record(hold->song);
  KADENZA_CO_TRY(const auto song, co_await find_row(editing, hold->song));
  if (!record || !song || !song->source || song->missing || (*record)->song.audio != row.audio ||
      song->audio == row.audio || !wins_over(*song, (*record)->song))
    co_return Result<void>();
  // The song's row may still name its source after the folder has given up the new version.
  KADENZA_CO_TRY(const auto rows, co_await rows_with_audio(editing, song->audio));
  const auto is_released = [](const Song& other) { return core::Hold::of(other) && core::release_of(other); };
  if (std::ranges::any_of(rows, is_released) && std::ranges::none_of(rows, core::is_active_hold))
    co_return Result<void>();
  const auto keeper = core::hold_for_displaced(**record, *song, true, std::span(&row, 1));
  if (keeper->song.id != row.id) co_return Result<void>();
  co_return co_await editing.songs.expire((*record)->song);
}

Task<Result<bool>> expire_due(const Editing& editing, Song row) {
  if (core::is_expired(row)) {
    KADENZA_CO_TRY_VOID(co_await free_expired(editing, row.id));
    co_return false;
  }
  co_return co_await mark_expired(editing, std::move(row), editing.clock.now() + kExpiryStepTimeout);
}

/// Returns how many rows it has marked.
Task<std::size_t> expire_page(const Editing& editing, std::vector<Song> due) {
  std::size_t marked = 0;
  if (std::ranges::any_of(due, needs_every_row)) {
    const bool complete =
        co_await editing.replication.has_every_row(editing.clock.now() + kExpiryStepTimeout);
    if (!complete) std::erase_if(due, needs_every_row);
  }
  for (const auto& row : due) {
    const auto done = co_await expire_due(editing, row);
    if (done.value_or(false)) ++marked;
    if (!done)
      core::log::debug("song or attachment {} cannot be freed yet: {}", row.id.text(), done.error().detail);
  }
  co_return marked;
}

}  // namespace

Task<Result<bool>> mark_expired(const Editing& editing, Song row, core::Deadline deadline, bool force) {
  KADENZA_CO_TRY_VOID(editing.songs.check_expiry());
  const auto retention = core::retention_of(row);
  if (retention.empty()) co_return false;
  KADENZA_CO_TRY_VOID(co_await editing.replication.synchronize(row, deadline));
  if (!force) KADENZA_CO_TRY_VOID(co_await check_expendable(editing, row, deadline));
  KADENZA_CO_TRY(auto current, co_await find_row(editing, row.id));
  KADENZA_CO_TRY(const bool used, co_await is_used_by_a_song(editing, row));
  if (used || !current || core::retention_of(*current) != retention) co_return false;
  if (core::is_expired(*current)) co_return true;
  auto mark = core::next_amendment(*current, core::kExpiredField, retention, editing.clock.wall_now());
  if (!row.attachment) mark.origin = core::Origin::of(core::as_stored(*current));
  row = core::amended(*current, std::span(&mark, 1));
  KADENZA_CO_TRY_VOID(co_await publish_one(editing, std::move(row)));
  co_return true;
}

Task<Result<void>> free_expired(const Editing& editing, core::SongId id) {
  KADENZA_CO_TRY_VOID(editing.songs.check_expiry());
  const auto record = co_await editing.songs.record(id);
  KADENZA_CO_TRY(const auto row, co_await find_row(editing, id));
  if (!record || !row || !core::is_expired(*row)) co_return Result<void>();
  const Song& ours = (*record)->song;
  KADENZA_CO_TRY(const bool used, co_await is_used_by_a_song(editing, *row));
  KADENZA_CO_TRY(const bool unfiled, co_await needs_own_song(editing, ours, *row));
  if (used || unfiled || wins_over(ours, *row)) co_return Result<void>();
  KADENZA_CO_TRY_VOID(co_await keep_for_holds(editing, **record, *row));
  // That may have read the whole file, which is time for a restore.
  KADENZA_CO_TRY(const auto current, co_await find_row(editing, id));
  if (!current || !core::is_expired(*current)) co_return Result<void>();
  KADENZA_CO_TRY_VOID(co_await free_outdated_song(editing, *current));
  co_return co_await editing.songs.expire(ours);
}

Task<Result<std::size_t>> expire_removals(const Editing& editing, core::Duration elapsed) {
  KADENZA_CO_TRY(auto due, co_await editing.rows.age_removals(elapsed, core::kRetention));
  std::size_t marked = 0;
  if (const auto allowed = editing.songs.check_expiry(); !allowed) {
    if (!due.empty()) core::log::info("{}", allowed.error().detail);
    co_return marked;
  }
  while (true) {
    const bool more = due.size() == catalogue::kExpiryPageRows;
    const auto in_page = co_await expire_page(editing, std::move(due));
    marked += in_page;
    if (!more) co_return marked;
    KADENZA_CO_TRY(due, co_await editing.rows.age_removals(core::Duration::zero(), core::kRetention));
  }
}

}  // namespace kadenza::services::library
