// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/holds/library_trash.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "core/message_ids.hpp"
#include "core/trash_reasons.hpp"
#include "services/library/holds/alternates.hpp"
#include "services/library/holds/expiry.hpp"
#include "services/library/holds/ownership.hpp"
#include "services/library/whole_copy.hpp"

namespace kadenza::services::library {

using core::Errc;
using core::Result;
using core::Song;
using core::Task;

namespace {

using Cause = core::Release::Cause;

Result<void> check_admin(const core::Principal& by) {
  if (by.role == core::Role::kAdmin) return {};
  return core::fail(Errc::kForbidden, core::message("trash_needs_admin", "Only an admin can use the trash."));
}

std::unexpected<core::Error> not_in_trash() {
  return core::fail(Errc::kNotFound, core::message(core::message_ids::kTrashEntryUnknown,
                                                   "The trash has no such entry. See “kadenza trash list”."));
}

std::optional<core::AudioProperties> properties_of(const Song& row) {
  return row.properties.duration.count() > 0 ? std::optional(row.properties) : std::nullopt;
}

using RelatedRows = std::map<core::SongId, Song>;

/// The songs and successors of the holds among `rows`. One read, since each may queue behind a busy scan.
Task<Result<RelatedRows>> related_rows(const Editing& editing, std::span<const Song> rows) {
  std::vector<core::SongId> ids;
  for (const Song& row : rows) {
    if (const auto hold = core::Hold::of(row)) ids.push_back(hold->song);
    if (const auto release = core::release_of(row); release && release->successor)
      ids.push_back(*release->successor);
  }
  KADENZA_CO_TRY(const auto found, co_await editing.rows.rows(std::move(ids)));
  RelatedRows related;
  for (const Song& row : found) related.emplace(row.id, row);
  co_return related;
}

FolderNode node_of(const Editing& editing, const core::Release& release) {
  const auto self = editing.replication.node();
  if (!self || release.folder_node == self) return FolderNode::kThisNode;
  if (release.folder_node ? editing.replication.is_member(*release.folder_node) : release.folder_host.empty())
    return FolderNode::kOtherMember;
  return relation_to(responsible_member(release, self, editing.replication.member_names()), self);
}

bool stays(const Song& row) {
  return !row.missing && (!row.hidden() || core::is_active_hold(row));
}

/// Whether `other` keeps the audio of `row` outside the trash. With `verify_by`, a different file must be
/// intact on an online node, in its store or in a library folder.
Task<bool> keeps_audio_of(const Editing& editing, Song other, const Song& row,
                          std::optional<core::Deadline> verify_by) {
  if (other.id == row.id || !stays(other)) co_return false;
  if (!verify_by || other.audio == row.audio) co_return true;
  const bool is_here = co_await has_whole_copy(editing.songs, other, editing.clock, *verify_by);
  if (is_here) co_return true;
  other.source.reset();
  co_return co_await editing.replication.is_backed_up(std::move(other), *verify_by);
}

/// Whether nothing outside the trash has the row's bytes or audio.
Task<Result<bool>> is_last_copy(const Editing& editing, Song row, const RelatedRows& related,
                                std::optional<core::Deadline> verify_by = std::nullopt) {
  constexpr int kRetagsMax = 16;
  auto release = core::release_of(row);
  for (int retags = 0; retags < kRetagsMax && release && release->successor &&
                       release->proof == core::Release::Proof::kSameAudio;
       ++retags) {
    std::optional<Song> next;
    if (related.contains(*release->successor)) {
      next = related.at(*release->successor);
    } else {
      KADENZA_CO_TRY(next, co_await find_row(editing, *release->successor));
    }
    if (!next) break;
    const bool is_kept = co_await keeps_audio_of(editing, *next, row, verify_by);
    if (is_kept) co_return false;
    release = core::release_of(*next);
  }
  KADENZA_CO_TRY(auto others, co_await rows_with_audio(editing, row.audio));
  if (row.stream && std::ranges::none_of(others, stays)) {
    KADENZA_CO_TRY(others, co_await editing.rows.find(RowQuery::of(RowQuery::By::kStream, *row.stream)));
    // A FLAC file's stream is identified by the MD5 in its header, which a damaged copy has too.
    std::erase_if(others, [](const Song& other) {
      return !properties_of(other) || other.properties.format == core::AudioFormat::kFlac;
    });
  }
  for (const Song& other : others) {
    const bool is_kept = co_await keeps_audio_of(editing, other, row, verify_by);
    if (is_kept) co_return false;
  }
  co_return true;
}

/// None for a row that is not in the trash, has no copy, or holds a file that its holder still has anyway.
std::optional<core::TrashEntry> trash_entry(const Editing& editing, const Song& row,
                                            const RelatedRows& related) {
  const auto hold = core::Hold::of(row);
  if ((!hold && !row.removed) || row.missing || core::is_expired(row)) return std::nullopt;
  const auto release = core::release_of(row);
  core::TrashEntry entry{.id = row.id, .file = row.audio, .size = row.size, .song = row};
  entry.release = release.value_or(core::Release{Cause::kUnlisted});
  if (properties_of(row)) entry.format = row.properties.format;
  if (hold) {
    entry.song = related.contains(hold->song) ? std::optional(related.at(hold->song)) : std::nullopt;
    entry.folder = hold->folder;
  }
  const auto& song = entry.song;
  if (!entry.folder.empty()) {
    // The same bytes may have passed to another hold of the folder, as when an image loses its CUE sheet.
    if (!release) return std::nullopt;
    if (release->successor && related.contains(*release->successor)) {
      const Song& next = related.at(*release->successor);
      if (next.audio == row.audio && core::is_active_hold(next)) return std::nullopt;
    }
    const FolderNode node = node_of(editing, *release);
    entry.foreign = permission(FolderAction::kEmptyTrash, node) != Permission::kAllowed;
    // This node takes such files back within a day, or has replaced their node and may still restore them.
    entry.forgotten_by_other =
        is_forgotten_by_other(*release) && editing.replication.node() && node == FolderNode::kThisNode;
  } else if (hold) {
    const bool is_its_audio = song && song->audio == row.audio && !core::is_expired(*song);
    const bool is_alternate = !release && (!song || !song->removed);
    if (is_its_audio || is_alternate || entry.release.cause == Cause::kRefiled) return std::nullopt;
  }
  if (release) {
    const auto now = editing.clock.wall_now();
    entry.expires = std::max<core::WallTime>(now, std::min(now, release->date) + core::kRetention);
  }
  return entry;
}

Task<Result<std::optional<core::TrashEntry>>> entry_of(const Editing& editing, Song row) {
  const std::span<const Song> rows(&row, 1);
  KADENZA_CO_TRY(const auto related, co_await related_rows(editing, rows));
  co_return trash_entry(editing, row, related);
}

struct Trashed {
  Song row;
  core::TrashEntry entry;
};

Task<Result<Trashed>> find_trashed(const Editing& editing, core::SongId id) {
  KADENZA_CO_TRY(auto row, co_await find_row(editing, id));
  if (!row) co_return not_in_trash();
  KADENZA_CO_TRY(auto entry, co_await entry_of(editing, *row));
  if (!entry) co_return not_in_trash();
  Trashed found{std::move(*row), std::move(*entry)};
  co_return found;
}

/// Any record of the hold's file will do: when that one expires, its node stores a record for the hold.
Task<Result<bool>> confirm_held_file(const Editing& editing, Song hold, core::Deadline deadline) {
  bool confirmed = co_await editing.replication.confirm(hold, deadline);
  if (confirmed) co_return true;
  KADENZA_CO_TRY_VOID(co_await restore_hold_record(editing, hold));
  KADENZA_CO_TRY(const auto rows, co_await rows_with_audio(editing, hold.audio));
  for (const Song& row : rows) {
    if (row.id == hold.id || core::is_expired(row)) continue;
    confirmed = co_await editing.replication.confirm(row, deadline);
    if (confirmed) break;
  }
  co_return confirmed;
}

/// Only a folder's own node may shorten the time that its files have in the trash.
Result<void> check_may_empty(const core::TrashEntry& entry, bool force) {
  if (entry.foreign) return core::fail(Errc::kForbidden, core::trash_entry_is_foreign());
  if (force || !entry.forgotten_by_other) return {};
  return core::fail(Errc::kConflict, core::trash_entry_is_forgotten(entry.release.host, entry.id.text()));
}

using FilesByFolder = std::map<std::string, std::vector<core::Digest>>;

/// Returns the bytes that this frees: none while the file is kept for another reason. Adds the file to
/// `ended` if its folder no longer holds it.
Task<Result<std::uint64_t>> expire_now(const Editing& editing, core::SongId id, core::Principal by,
                                       core::Deadline deadline, bool force, FilesByFolder& ended) {
  KADENZA_CO_TRY(auto found, co_await find_trashed(editing, id));
  KADENZA_CO_TRY_VOID(check_may_empty(found.entry, force));
  if (found.entry.release.cause == Cause::kUnlisted) {
    // Its song may have been restored on a node whose rows have not arrived here.
    KADENZA_CO_TRY_VOID(co_await editing.replication.synchronize(*found.entry.song, deadline));
    KADENZA_CO_TRY(found, co_await find_trashed(editing, id));
    const core::Release release{Cause::kRemoved, editing.clock.wall_now(), core::owner_key(by)};
    found.row = with_release(editing, found.row, release);
    KADENZA_CO_TRY_VOID(co_await publish_one(editing, found.row));
  }
  // Released holds that the list leaves out would keep the file.
  std::vector rows{found.row};
  KADENZA_CO_TRY(const auto others, co_await rows_with_audio(editing, found.row.audio));
  for (const Song& other : others) {
    if (found.row.attachment || !other.attachment || other.missing || !core::release_of(other)) continue;
    KADENZA_CO_TRY(const auto listed, co_await entry_of(editing, other));
    if (!listed) rows.push_back(other);
  }
  for (const Song& row : rows) {
    const auto marked = co_await mark_expired(editing, row, deadline, force && row.id == id);
    if (row.id != id && (marked || marked.error().code == Errc::kConflict)) continue;
    if (!marked) co_return std::unexpected(marked.error());
    if (!*marked) co_return not_in_trash();
  }
  for (const Song& row : rows) (void)co_await free_expired(editing, row.id);  // or else the next pass does
  KADENZA_CO_TRY(const auto after, co_await rows_with_audio(editing, found.row.audio));
  const bool is_kept =
      std::ranges::any_of(after, [](const Song& row) { return !row.missing && !core::is_expired(row); });
  const auto& folder = found.entry.folder;
  const auto holds_it = [&folder](const Song& row) {
    return core::is_active_hold(row) && core::Hold::of(row)->folder == folder;
  };
  if (!folder.empty() && std::ranges::none_of(after, holds_it)) ended[folder].push_back(found.row.audio);
  co_return is_kept ? 0 : found.row.size;
}

struct SongAlternates {
  Song song;
  std::vector<Song> holds;
};

Task<Result<SongAlternates>> find_alternates(const Editing& editing, core::SongId id) {
  KADENZA_CO_TRY(auto song, co_await find_row(editing, id));
  if (!song || song->hidden())
    co_return core::fail(Errc::kNotFound, core::message("song_not_found", "there is no song {}", id.text()));
  KADENZA_CO_TRY(auto holds, co_await holds_of(editing, id));
  std::erase_if(holds, [&song](const Song& hold) {
    return !core::is_active_hold(hold) || hold.missing || hold.audio == song->audio;
  });
  SongAlternates found{std::move(*song), std::move(holds)};
  co_return found;
}

/// With at least one hold. Replaced audio from before 0.6.0 may be a second one.
Task<Result<SongAlternates>> alternate_to_change(const Editing& editing, core::SongId id, core::Digest file,
                                                 core::Principal by) {
  KADENZA_CO_TRY(auto found, co_await find_alternates(editing, id));
  KADENZA_CO_TRY_VOID(check_permission(found.song, by));
  std::erase_if(found.holds, [&file](const Song& hold) { return hold.audio != file; });
  if (!found.holds.empty()) co_return found;
  co_return core::fail(
      Errc::kNotFound,
      core::message("alternate_unknown", "The song has no such alternate. See “kadenza song show”."));
}

}  // namespace

Task<Result<core::Page<core::TrashEntry>>> LibraryTrash::list(core::Principal by, core::PageRequest page,
                                                              core::Deadline /*deadline*/) {
  KADENZA_CO_TRY_VOID(check_admin(by));
  RowQuery query{.by = RowQuery::By::kTrash, .limit = core::kPageLimitMax + 1};
  KADENZA_CO_TRY(query.offset, page_offset(page));
  core::Page<core::TrashEntry> found;
  while (true) {
    KADENZA_CO_TRY(const auto rows, co_await editing_->rows.find(query));
    KADENZA_CO_TRY(const auto related, co_await related_rows(*editing_, rows));
    for (const Song& row : rows) {
      auto entry = trash_entry(*editing_, row, related);
      if (entry && found.items.size() >= page.limit) {
        found.next = std::to_string(query.offset);
        co_return found;
      }
      if (entry) {
        KADENZA_CO_TRY(entry->last_copy, co_await is_last_copy(*editing_, row, related));
        found.items.push_back(std::move(*entry));
      }
      ++query.offset;
    }
    if (rows.size() < query.limit) co_return found;
  }
}

Task<Result<core::TrashEntry>> LibraryTrash::inspect(core::SongId id, core::Principal by,
                                                     core::Deadline deadline) {
  KADENZA_CO_TRY_VOID(check_admin(by));
  KADENZA_CO_TRY(auto found, co_await find_trashed(*editing_, id));
  const RelatedRows none;
  KADENZA_CO_TRY(found.entry.last_copy, co_await is_last_copy(*editing_, found.row, none, deadline));
  co_return std::move(found.entry);
}

Task<Result<Song>> LibraryTrash::restore(core::SongId id, core::Principal by, core::Deadline deadline) {
  KADENZA_CO_TRY_VOID(check_admin(by));
  KADENZA_CO_TRY(auto found, co_await find_trashed(*editing_, id));
  if (!found.entry.folder.empty()) {
    co_return core::fail(Errc::kConflict,
                         core::message("trash_restore_folder_file",
                                       "A node never writes to a library folder. On a member's host, run: "
                                       "kadenza trash restore {} --to FOLDER",
                                       id.text()));
  }
  if (found.row.attachment) {
    KADENZA_CO_TRY_VOID(co_await refreshed_row(*editing_, found.row, by.receipt, deadline));
    KADENZA_CO_TRY(found, co_await find_trashed(*editing_, id));
    const auto active = with_release(*editing_, found.row, std::nullopt);
    bool confirmed = false;
    if (found.entry.song) {
      KADENZA_CO_TRY(confirmed, co_await confirm_held_file(*editing_, active, deadline));
    }
    if (!confirmed) {
      co_return core::fail(
          Errc::kUnavailable,
          core::message("trash_restore_no_copy",
                        "No online node has this file. Start the nodes that are offline and try again."));
    }
    std::vector rows{active};
    KADENZA_CO_TRY(const bool replicated, co_await publish(*editing_, std::move(rows)));
    if (!replicated) by.receipt.note_unreplicated();
  }
  const Song& song = *found.entry.song;
  if (!song.removed) co_return song;
  if (core::is_expired(song) || song.missing)
    co_return co_await replace_with_kept_file(*editing_, song, found.row, by, Displaced::kAlternate,
                                              deadline);
  core::Correction correction{song.id, core::Correction::Restore(), std::move(by)};
  KADENZA_CO_TRY(auto songs, co_await editor_.correct(std::move(correction), deadline));
  co_return std::move(songs.front());
}

Task<Result<core::Trash::Emptied>> LibraryTrash::empty(std::vector<core::SongId> ids, core::Principal by,
                                                       core::Deadline deadline, bool force) {
  KADENZA_CO_TRY_VOID(check_admin(by));
  KADENZA_CO_TRY_VOID(check_expiry());
  Emptied emptied;
  FilesByFolder ended;
  std::optional<core::Message> unreachable;  // every further entry would wait for the same timeout
  for (const auto& id : ids) {
    Result<std::uint64_t> bytes = core::fail(Errc::kCancelled);
    if (!unreachable) bytes = co_await expire_now(*editing_, id, by, deadline, force, ended);
    if (bytes) {
      ++emptied.files;
      emptied.bytes += *bytes;
      continue;
    }
    if (bytes.error().code == Errc::kUnavailable || bytes.error().code == Errc::kDeadlineExceeded) {
      unreachable = core::message("trash_replica_offline",
                                  "A node that stores these files did not answer in time. Start the nodes "
                                  "that are offline and try again.");
    }
    emptied.skipped.push_back({id, unreachable.value_or(bytes.error().detail)});
  }
  // `folder erase` acts as no user. It purges by path, which spares a duplicate that was pruned earlier.
  if (!force || core::owner_key(by).empty()) co_return emptied;
  for (const auto& folder : ended)
    KADENZA_CO_TRY_VOID(co_await editing_->songs.purge(folder.first, folder.second));
  co_return emptied;
}

Task<Result<std::vector<core::Alternate>>> LibraryTrash::alternates(core::SongId song,
                                                                    core::Deadline /*deadline*/) {
  KADENZA_CO_TRY(const auto found, co_await find_alternates(*editing_, song));
  std::vector<core::Alternate> all;
  for (const Song& hold : found.holds) {
    if (!std::ranges::contains(all, hold.audio, &core::Alternate::file))
      all.push_back({hold.audio, hold.size, properties_of(hold), hold.owner});
  }
  co_return all;
}

Task<Result<Song>> LibraryTrash::choose_alternate(core::SongId song, core::Digest file, core::Principal by,
                                                  core::Deadline deadline) {
  KADENZA_CO_TRY(const auto found, co_await alternate_to_change(*editing_, song, file, by));
  KADENZA_CO_TRY(const auto current, co_await refreshed_row(*editing_, found.song, deadline));
  if (current.removed)
    co_return core::fail(Errc::kNotFound, core::message("song_removed", "the song was removed"));
  co_return co_await replace_with_kept_file(*editing_, current, found.holds.front(), by,
                                            Displaced::kAlternate, deadline);
}

Task<Result<void>> LibraryTrash::remove_alternate(core::SongId song, core::Digest file, core::Principal by,
                                                  core::Deadline /*deadline*/) {
  KADENZA_CO_TRY(auto found, co_await alternate_to_change(*editing_, song, file, by));
  const core::Release release{Cause::kAlternateRemoved, editing_->clock.wall_now(), core::owner_key(by)};
  for (Song& hold : found.holds) hold = with_release(*editing_, hold, release);
  KADENZA_CO_TRY(const bool replicated, co_await publish(*editing_, std::move(found.holds)));
  if (!replicated) by.receipt.note_unreplicated();
  co_return Result<void>();
}

}  // namespace kadenza::services::library
