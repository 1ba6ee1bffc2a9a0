// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/holds/folder_holds.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "core/sha256.hpp"
#include "services/library/copy_count.hpp"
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
  release.folder_node = own ? editing.replication.node() : hold.source;
  return with_release(editing, hold, release);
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

/// Finds a row by which the file can be read. `here`: this node can read the bytes.
Task<void> find_readable(const Editing& editing, std::span<const Song> rows, bool here,
                         std::span<const NodeInventory> others, Backup::File& state) {
  for (const Song& row : rows) {
    const auto count = count_copies(row, others);
    bool readable = count.readable() > 0;
    if (!readable && here) {
      const auto record = co_await editing.songs.record(row.id);
      readable = record && (*record)->song.audio == row.audio;
    }
    if (!readable) continue;
    state.readable_as = row.id;
    co_return;
  }
}

}  // namespace

Task<Result<void>> take_hold(const Editing& editing, std::string folder, FolderFile file, FileSong song,
                             core::Deadline deadline) {
  if (!editing.songs.has_holds()) co_return Result<void>();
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
  if (hold.source != self) hold = core::with_source(hold, self);
  co_return co_await publish_one(editing, std::move(hold));
}

Task<Result<bool>> hold_stored_file(const Editing& editing, std::string folder, FileSong song) {
  if (!editing.songs.has_holds()) co_return false;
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

Task<Result<void>> release_hold(const Editing& editing, std::string folder, FileSong song,
                                core::Release release, bool own) {
  if (!editing.songs.has_holds()) co_return Result<void>();
  auto hold = first_hold(editing, folder, song);
  KADENZA_CO_TRY(const auto row, co_await find_row(editing, hold.id));
  if (row && core::release_of(*row)) co_return Result<void>();
  // The file went before it was held. A replica that has it as a song's audio will need this row.
  hold = row ? *row : core::with_missing(hold, true, editing.clock.wall_now());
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

Task<Result<std::vector<FileSong>>> active_holds_of(const Editing& editing, std::string folder) {
  std::vector<FileSong> files;
  auto query = RowQuery::of(RowQuery::By::kFolderHolds, core::sha256(folder), kMergedMax);
  for (bool more = true; more; query.offset += query.limit) {
    KADENZA_CO_TRY(const auto holds, co_await editing.rows.find(query));
    more = holds.size() == query.limit;
    for (const Song& hold : holds) {
      if (core::is_active_hold(hold) && !hold.missing)
        files.push_back({core::Hold::of(hold)->song, hold.audio, hold.size});
    }
  }
  co_return files;
}

Task<Result<void>> count_held_copies(const Editing& editing, std::string folder,
                                     std::span<const FileSong> files, std::span<const NodeInventory> others,
                                     Backup& backup) {
  auto& references = *editing.songs.references();
  std::vector<core::SongId> ids;
  std::vector<core::Digest> hashes;
  for (const FileSong& file : files) {
    ids.push_back(core::Hold{file.id, folder}.id(file.audio));
    hashes.push_back(file.audio);
  }
  KADENZA_CO_TRY(const auto holds, co_await editing.rows.rows(ids));
  KADENZA_CO_TRY(const auto stored, co_await references.stored(hashes));
  std::map<core::SongId, const Song*> by_id;
  for (const Song& hold : holds) by_id.emplace(hold.id, &hold);
  for (std::size_t i = 0; i < files.size(); ++i) {
    auto& state = backup.files.emplace_back();
    state.stored_here = stored[i];
    const bool here = stored[i] || references.state(hashes[i]) == blobs::ReferenceState::kAvailable;
    if (const auto hold = by_id.find(ids[i]); hold != by_id.end() && core::is_active_hold(*hold->second)) {
      state.held = true;
      const auto count = count_copies(*hold->second, others);
      for (const std::size_t node : count.stored) state.copies += others[node].node.stores ? 1 : 0;
      const std::span<const Song> own(hold->second, 1);
      co_await find_readable(editing, own, here, others, state);
    }
    if (state.readable_as) continue;
    const auto query = RowQuery::of(RowQuery::By::kAudio, hashes[i]);
    KADENZA_CO_TRY(auto rows, co_await editing.rows.find(query));
    // Replicas keep the song's earlier file under its id until they have copied the later one.
    rows.push_back({.id = files[i].id, .audio = hashes[i]});
    rows.push_back({.id = ids[i], .audio = hashes[i]});  // a new node may not have the hold's row yet
    co_await find_readable(editing, rows, here, others, state);
  }
  co_return Result<void>();
}

}  // namespace kadenza::services::library
