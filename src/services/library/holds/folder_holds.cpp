// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/holds/folder_holds.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/sha256.hpp"
#include "services/library/file_references.hpp"
#include "services/library/holds/alternates.hpp"

namespace kadenza::services::library {

using core::Errc;
using core::Result;
using core::Song;
using core::Task;

namespace {

Song first_hold(const Editing& editing, const std::string& folder, const FileSong& song) {
  auto hold = core::folder_hold({song.id, folder}, song.audio, song.size);
  hold.first_stored = editing.clock.wall_now();
  return hold;
}

Song released_now(const Editing& editing, const Song& hold, core::Release release, bool own) {
  release.date = editing.clock.wall_now();
  if (own) {
    release.folder_node = editing.replication.node();
  } else if (!release.folder_node || (hold.source && editing.replication.is_member(*hold.source))) {
    release.folder_node = hold.source;
  }
  return with_release(editing, hold, release);
}

/// A file may go before it is held. A replica that has it as a song's audio will need a row all the same.
Song row_of_gone_file(const Editing& editing, const Song& first, const std::optional<Song>& row) {
  if (row && !core::is_expired(*row)) return *row;
  return core::with_missing(row.value_or(first), true, editing.clock.wall_now());
}

Task<Result<void>> store_hold(const Editing& editing, Song hold, FolderFile file, core::SongId song,
                              core::Deadline deadline) {
  auto& references = *editing.songs.references();
  core::SongRecord record{.song = std::move(hold)};
  const auto audio = record.song.audio;
  const auto of_song = co_await editing.songs.record(song);
  if (of_song && (*of_song)->song.audio == audio && references.state(audio) != blobs::ReferenceState::kNone) {
    record.chunks = (*of_song)->chunks;
    record.song.size = (*of_song)->song.size;
    const bool adopted = co_await editing.songs.adopt(record);
    if (adopted) co_return Result<void>();
  }
  const std::string no_owner;
  KADENZA_CO_TRY(const auto opened, co_await references.open(std::move(file), no_owner, deadline));
  if (opened->audio() != audio) {
    co_return core::fail(Errc::kConflict, core::message("folder_file_busy",
                                                        "the file changed while it was read; scan it again"));
  }
  record.chunks = opened->chunks();
  const std::optional<core::Image> no_cover;
  KADENZA_CO_TRY_VOID(co_await opened->commit(std::move(record), no_cover, OnConflict::kMerge, deadline));
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> take_hold(const Editing& editing, std::string folder, FolderFile file, FileSong song,
                             core::Deadline deadline) {
  const auto self = editing.replication.node();
  auto hold = first_hold(editing, folder, song);
  KADENZA_CO_TRY(auto row, co_await find_row(editing, hold.id));
  const bool active = row && core::is_active_hold(*row);
  bool stored = false;
  if (active) {
    hold = core::as_stored(*row);
    const auto record = co_await editing.songs.record(hold.id);
    stored = record && editing.songs.references()->state(song.audio) != blobs::ReferenceState::kNone;
  } else {
    hold.stamp = next_record_stamp(editing, row ? row->stamp : 0);
    hold.source = self;
  }
  if (!stored) KADENZA_CO_TRY_VOID(co_await store_hold(editing, hold, std::move(file), song.id, deadline));
  if (stored && !row->missing && row->source == self) co_return Result<void>();
  KADENZA_CO_TRY(row, co_await find_row(editing, hold.id));
  hold = row.value_or(hold);
  if (hold.missing) hold = core::with_missing(hold, false, editing.clock.wall_now());
  if (hold.source && hold.source != self) {
    // The folder has been taken over. Only the source's reference counts, so repair would copy the song here.
    KADENZA_CO_TRY(auto played, co_await find_row(editing, song.id));
    if (played && played->audio == song.audio && played->source == hold.source) {
      played = core::with_source(*played, self);
      KADENZA_CO_TRY_VOID(co_await publish_one(editing, std::move(*played)));
    }
  }
  if (hold.source != self) hold = core::with_source(hold, self);
  co_return co_await publish_one(editing, std::move(hold));
}

Task<Result<bool>> hold_stored_file(const Editing& editing, std::string folder, FileSong song) {
  const core::SongRecord hold{.song = first_hold(editing, folder, song)};
  KADENZA_CO_TRY(const auto row, co_await find_row(editing, hold.song.id));
  if (row) co_return true;
  std::vector file{song.audio};
  KADENZA_CO_TRY(const auto stored, co_await editing.songs.references()->stored(std::move(file)));
  if (!stored.front()) co_return false;
  // The row alone keeps the file from expiring, so a corrupt copy that waits for repair blocks nothing.
  (void)co_await editing.songs.adopt(hold);
  KADENZA_CO_TRY_VOID(co_await publish_one(editing, hold.song));
  co_return true;
}

Task<Result<void>> keep_hold(const Editing& editing, std::string folder, FileSong song) {
  auto hold = first_hold(editing, folder, song);
  KADENZA_CO_TRY(const auto row, co_await find_row(editing, hold.id));
  if (row && core::is_active_hold(*row)) co_return Result<void>();
  // As after take_hold() and the loss of the file, so that replicas know whose version they have.
  hold.source = editing.replication.node();
  hold = row_of_gone_file(editing, core::with_source(hold, std::nullopt), row);
  if (row) hold = with_release(editing, hold, std::nullopt);
  co_return co_await publish_one(editing, std::move(hold));
}

Task<Result<void>> release_hold(const Editing& editing, std::string folder, FileSong song,
                                core::Release release, bool own) {
  auto hold = first_hold(editing, folder, song);
  KADENZA_CO_TRY(const auto row, co_await find_row(editing, hold.id));
  // An earlier release is out of date if the file has returned and gone again before it was held.
  const auto earlier = row ? core::release_of(*row) : std::nullopt;
  if (earlier && earlier->cause == release.cause && earlier->successor == release.successor &&
      earlier->proof == release.proof)
    co_return Result<void>();
  hold = row_of_gone_file(editing, hold, row);
  hold = released_now(editing, hold, std::move(release), own);
  co_return co_await publish_one(editing, std::move(hold));
}

Task<Result<void>> release_holds(const Editing& editing, std::string folder, core::Release release,
                                 bool own) {
  auto query = RowQuery::of(RowQuery::By::kFolderHolds, core::sha256(folder), kMergedMax);
  for (bool more = true; more; query.offset += query.limit) {
    KADENZA_CO_TRY(auto holds, co_await editing.rows.find(query));
    more = holds.size() == query.limit;
    std::erase_if(holds, [](const Song& hold) { return !core::is_active_hold(hold); });
    for (Song& hold : holds) hold = released_now(editing, hold, release, own);
    KADENZA_CO_TRY_VOID(co_await publish(editing, std::move(holds)));
  }
  co_return Result<void>();
}

Task<Result<void>> visit_holds_of(const Editing& editing, std::string folder, HoldVisitor visit) {
  auto query = RowQuery::of(RowQuery::By::kFolderHolds, core::sha256(folder), kMergedMax);
  for (bool more = true; more; query.offset += query.limit) {
    KADENZA_CO_TRY(const auto holds, co_await editing.rows.find(query));
    more = holds.size() == query.limit;
    for (const Song& hold : holds) visit({core::Hold::of(hold)->song, hold.audio, hold.size}, hold);
  }
  co_return Result<void>();
}

}  // namespace kadenza::services::library
