// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/erase.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/amendments.hpp"
#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "core/message_ids.hpp"
#include "core/song_editor.hpp"
#include "core/trash.hpp"
#include "rules/ingest/text.hpp"
#include "services/file_lists/shards.hpp"
#include "services/folders/backup_rules.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/coverage.hpp"
#include "services/folders/file_reader.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/scan_progress.hpp"
#include "services/folders/skipped_files.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;
using rules::ingest::KnownFile;

constexpr std::size_t kErasedRememberedMax = 4000;
constexpr core::Duration kEvictionPeriod = std::chrono::minutes(5),
                         kIdleEvictionPeriod = std::chrono::hours(1);

Task<void> evict_file(const Context& context, core::Digest file) {
  const auto rows = co_await context.referenced_songs.rows_with(file);
  auto evict = [&] {
    for (const core::Song& row : rows.value_or(std::vector<core::Song>())) {
      context.evict(row);
      // An earlier version was cached under its song's id.
      if (const auto hold = core::Hold::of(row)) context.evict({.id = hold->song, .audio = file});
    }
  };
  co_await core::run_on(context.blocking, std::move(evict));
}

Task<Result<void>> announce_erased(const Context& context, const std::set<core::Digest>& files) {
  const std::string name(kErasedDocument);
  KADENZA_CO_TRY(const auto read, co_await context.documents.read(name, context.deadline()));
  file_lists::Fields fields;
  for (auto file = files.begin(); file != files.end() && fields.size() < kErasedRememberedMax; ++file)
    fields.emplace(file->text(), "");
  std::multimap<crdt::Stamp, std::string> earlier;
  for (const auto& [key, entry] : read.document.fields.entries()) {
    if (entry.value) earlier.emplace(entry.stamp, key);
  }
  for (const auto room = kErasedRememberedMax - fields.size(); earlier.size() > room;
       earlier.erase(earlier.begin()))
    fields.emplace(earlier.begin()->second, std::nullopt);
  co_return co_await file_lists::write_fields(context.documents, name, std::move(fields), context.deadline());
}

class Erasure {
 public:
  Erasure(FolderState& folder, PruneRequest request) : folder_(folder), request_(std::move(request)) {}

  Task<Result<Erased>> run() {
    KADENZA_CO_TRY_VOID(co_await find_versions());
    name_other_paths();
    KADENZA_CO_TRY_VOID(co_await spare_last_backups());
    if (!request_.dry_run) KADENZA_CO_TRY_VOID(co_await prune());
    KADENZA_CO_TRY(folders_, co_await file_lists::listed_folders(context_.documents, context_.deadline()));
    for (const core::Digest& file : files_) {
      KADENZA_CO_TRY(const auto rows, co_await context_.referenced_songs.rows_with(file));
      for (const core::Song& row : rows) KADENZA_CO_TRY_VOID(co_await sort_out(row));
    }
    if (request_.dry_run) co_return result_;
    KADENZA_CO_TRY_VOID(co_await expire());
    for (const core::Digest& file : files_) co_await evict_file(context_, file);
    KADENZA_CO_TRY_VOID(co_await announce_erased(context_, files_));
    if (!result_.complete) co_return result_;  // the next try finds the file by its versions
    file_lists::VersionFilter erased = [this](const std::string& path, const KnownFile& file) {
      return is_target(path) || is_earlier_name(file) || is_from_before_rename(path, file);
    };
    KADENZA_CO_TRY(result_.complete,
                   co_await file_lists::drop_versions(context_.documents, request_.folder, std::move(erased),
                                                      context_.deadline()));
    co_return result_;
  }

 private:
  bool is_target(std::string_view key) const { return is_within(path_of_key(key), scope_); }

  /// Whether a version at another path belongs to a file or song whose remaining paths are all being erased.
  /// Another encoding of the song is a different file, and keeps its time in the trash.
  bool is_earlier_name(const KnownFile& version) const {
    const auto held = held_file(version);
    if (!held || !ids_.contains(held->id)) return false;
    const bool same_audio = files_.contains(held->audio) ||
                            (!version.songs.empty() && streams_.contains(version.songs.front().stream));
    return same_audio && std::ranges::all_of(folder_.list->known().paths_of(held->id),
                                             [this](const auto& path) { return is_target(path); });
  }

  /// A file without songs has only its bytes to be known by, so its earlier contents are found by their path.
  bool is_from_before_rename(const std::string& path, const KnownFile& version) const {
    const auto renamed = renamed_.find(path);
    return renamed != renamed_.end() && !is_recording(path, version) && version.until != core::WallTime() &&
           version.until <= renamed->second;
  }

  void take(const KnownFile& file) {
    if (file.since != core::WallTime()) arrivals_.emplace(file.hash, file.since);
    for (const std::string& path : retagged_copies(folder_.list->known(), file)) {
      if (!is_target(path)) copies_[path].insert(hold_id(folder_, *held_file(file)));
    }
    for (const core::FileIdentity& song : file.songs) {
      streams_.insert(song.stream);
      if (is_cue_image(file)) tracks_.insert(*files_.insert(song.file).first);
    }
    for (const library::FileSong& held : holds_of(file)) {
      ids_.insert(held.id);
      if (!files_.insert(held.audio).second) continue;
      ++result_.files;
      result_.bytes += held.size;
    }
  }

  Task<Result<void>> find_versions() {
    bool found = false;
    const file_lists::FileVisitor note = [&](const std::string& path, const KnownFile& file) {
      found = found || is_target(path);
      // One scan found these bytes gone from here, and at a path that is being erased.
      if (!is_target(path) && file.hash != core::Digest{} && !is_recording(path, file) &&
          arrivals_.contains({file.hash, file.until}))
        renamed_[path] = std::max(renamed_[path], file.until);
      if (is_target(path) || is_earlier_name(file) || is_from_before_rename(path, file)) take(file);
    };
    for (const auto& [path, file] : folder_.list->known().files()) note(path, file);
    // Each pass finds the earlier names of what the one before found.
    const auto known = [this] { return files_.size() + arrivals_.size() + renamed_.size(); };
    for (std::optional<std::size_t> before; std::exchange(before, known()) != known();) {
      KADENZA_CO_TRY(const bool complete,
                     co_await file_lists::visit_versions(context_.documents, request_.folder, note,
                                                         context_.deadline()));
      if (!complete) co_return incomplete_list();
    }
    if (found) co_return Result<void>();
    co_return core::fail(core::Errc::kNotFound,
                         core::message("folder_erase_not_listed",
                                       "The backup does not have {}. See “kadenza folder status --files”.",
                                       display_path(folder_.absolute(request_.within))));
  }

  void name(const core::Message& holder) {
    if (named_.insert(holder).second) result_.still_held.push_back(holder);
  }

  void name_other_paths() {
    std::vector<std::string> plain;
    for (const core::Digest& file : files_) {
      if (ids_.contains({file.bytes})) plain.push_back(file.text());
    }
    const auto directory = rules::ingest::folder_of(request_.within);
    const PathSet nearby{album_directory(directory)};
    for (const auto& [path, file] : folder_.list->known().files()) {
      if (is_target(path) || !has_hold(path)) continue;
      const auto shown = display_path(folder_.absolute(std::string(path_of_key(path))));
      for (const library::FileSong& held : holds_of(file)) {
        if (!files_.contains(held.audio)) continue;
        needed_.insert(hold_id(folder_, held));
        name(core::message("folder_erase_other_path", "{} has the same content. Erase it too.", shown));
      }
      if (file.songs.empty() || !is_within(path, nearby)) continue;
      for (const std::string& hash : plain) {
        if (!file.songs.front().tags.has(core::kCoverField, hash)) continue;
        name(core::message("folder_erase_cover",
                           "The song of {} keeps a copy of its first cover until the song is erased.",
                           shown));
      }
    }
  }

  Task<Result<void>> spare_last_backups() {
    std::vector<std::string> paths;
    std::vector<library::FileSong> files;
    for (const auto& entry : copies_) {
      const KnownFile* copy = folder_.list->known().find(entry.first);
      if (copy == nullptr || !held_file(*copy)) continue;
      paths.push_back(entry.first);
      files.push_back(*held_file(*copy));
    }
    if (files.empty()) co_return Result<void>();
    const std::vector<library::FileSong> no_songs;
    KADENZA_CO_TRY(const auto backup,
                   co_await context_.referenced_songs.backup(no_songs, request_.folder, files));
    for (std::size_t i = 0; i < paths.size() && !backup.nodes.empty(); ++i) {
      if (backup.files[i].copies > 0) continue;
      needed_.merge(copies_.at(paths[i]));
      name(
          core::message("folder_erase_last_backup",
                        "{} has the same audio and no backup of its own yet, so this one stays in the trash.",
                        display_path(folder_.absolute(paths[i]))));
    }
    co_return Result<void>();
  }

  Task<Result<void>> prune() {
    std::vector<std::string> paths;
    for (const auto& entry : folder_.list->known().files()) {
      if (is_target(entry.first)) paths.push_back(entry.first);
    }
    ScanProgress as_scan{.folder = folder_, .owner = request_.owner, .time = context_.clock.wall_now()};
    for (const std::string& path : paths) KADENZA_CO_TRY_VOID(co_await as_scan.mark_deleted(path));
    KADENZA_CO_TRY_VOID(co_await as_scan.checkpoint());
    KADENZA_CO_TRY_VOID(co_await prune_list(context_, folder_.list, request_));
    // A prune keeps the file of a song that it could not remove.
    for (const std::string& path : paths) folder_.list.erase(path, as_scan.time);
    co_return co_await folder_.list.save();
  }

  /// Marks a row of an erased file for deletion if it belongs to this folder, and otherwise reports it.
  Task<Result<void>> sort_out(const core::Song& row) {
    if (core::is_expired(row) || row.missing || needed_.contains(row.id)) co_return Result<void>();
    const auto hold = core::Hold::of(row);
    const bool is_own_song = !row.attachment && row.owner == core::owner_key(request_.owner) &&
                             (core::as_stored(row).source || tracks_.contains(row.audio));
    if (hold && hold->folder == request_.folder) {
      doomed_.push_back(row.id);
      const library::FileSong file{hold->song, row.audio, row.size};
      const core::Release release{.cause = core::Release::Cause::kPruned,
                                  .host = context_.node,
                                  .proof = core::Release::Proof::kAccepted};
      if (!request_.dry_run)
        co_return co_await context_.referenced_songs.release(request_.folder, file, release);
    } else if (hold && !hold->folder.empty()) {
      const auto other = std::ranges::find(folders_, hold->folder, &file_lists::ListedFolder::id);
      const auto node =
          other != folders_.end() ? other->node : core::release_of(row).value_or(core::Release()).host;
      name(core::message("folder_erase_other_folder",
                         "The folder {} of the node {} has the same file. Erase it there too.", hold->folder,
                         node));
    } else if (is_own_song && row.removed) {
      doomed_.push_back(row.id);
    } else if (row.removed || core::release_of(row)) {
      name(core::message("folder_erase_in_trash",
                         "The trash has the same file as {}. See “kadenza trash empty”.", row.id.text()));
    } else if (hold) {
      name(core::message(
          "folder_erase_alternate",
          "The song {} keeps it as an alternate. See “kadenza song show” and “kadenza trash list”.",
          hold->song.text()));
    } else if (row.attachment) {
      name(core::message("folder_erase_attachment",
                         "The library keeps it as a cover or lyrics until no song has used it for 30 days."));
    } else if (!request_.dry_run) {
      name(core::message("folder_erase_song",
                         "The song “{}” ({}) still plays it. Remove the song and empty the trash.",
                         row.tags.title, row.id.text()));
    }
    co_return Result<void>();
  }

  Task<Result<void>> expire() {
    const core::Principal on_host{"", core::Role::kAdmin};
    while (!doomed_.empty() && result_.complete) {
      std::vector<core::SongId> page;
      for (; !doomed_.empty() && page.size() < core::kPageLimitMax; doomed_.pop_back())
        page.push_back(doomed_.back());
      KADENZA_CO_TRY(const auto emptied, co_await context_.library.editor()->trash().empty(
                                             std::move(page), on_host, context_.deadline(), true));
      for (const auto& skipped : emptied.skipped) {
        if (skipped.reason.is(core::message_ids::kTrashEntryUnknown)) continue;  // already deleted
        result_.complete = false;
        name(skipped.reason);
      }
    }
    co_return Result<void>();
  }

  FolderState& folder_;
  const Context& context_ = folder_.context;
  const PruneRequest request_;
  const PathSet scope_{request_.within};
  std::set<core::Digest> files_, tracks_;  ///< all that are erased, and those that were cut from CUE images
  std::set<core::SongId> ids_;             ///< their FileSong::id
  std::set<core::Digest> streams_;         ///< their audio without tags
  std::set<std::pair<core::Digest, core::WallTime>>
      arrivals_;  ///< their hashes, and when each came to a path
  std::map<std::string, core::WallTime>
      renamed_;                    ///< earlier paths of files without songs, and when they left
  std::set<core::SongId> needed_;  ///< the holds that other paths of the folder need
  std::map<std::string, std::set<core::SongId>>
      copies_;  ///< files that stay, and the erased holds with their audio
  std::vector<file_lists::ListedFolder> folders_;
  std::vector<core::SongId> doomed_;
  std::set<std::string> named_;
  Erased result_;
};

}  // namespace

Task<Result<Erased>> erase_files(FolderState& folder, PruneRequest request) {
  Erasure erasure(folder, std::move(request));
  co_return co_await erasure.run();
}

/// Reading the document costs a connection to every member while it does not exist. An erasure changes the
/// catalogue just before it is announced, so the two periods after a change read it, and otherwise few do.
Task<void> evict_erased_files(const Context& context) {
  const std::string name(kErasedDocument);
  std::map<std::string, crdt::Stamp> evicted;
  auto totals = co_await context.library.totals(context.deadline());
  std::uint64_t version = totals ? totals->version : 0;
  int reads_due = 1;
  core::Instant last_read{};
  while (true) {
    co_await context.timers.sleep_until(context.clock.now() + kEvictionPeriod);
    totals = co_await context.library.totals(context.deadline());
    if (!totals || std::exchange(version, totals->version) != totals->version) reads_due = 2;
    if (reads_due == 0 && context.clock.now() - last_read < kIdleEvictionPeriod) continue;
    const auto read = co_await context.documents.read(name, context.deadline());
    if (!read) continue;
    last_read = context.clock.now();
    if (reads_due > 0 && read->complete) --reads_due;
    for (const auto& field : read->document.fields.entries()) {
      const auto file = field.second.value ? core::Digest::parse(field.first) : std::nullopt;
      if (file && std::exchange(evicted[field.first], field.second.stamp) != field.second.stamp)
        co_await evict_file(context, *file);
    }
  }
}

}  // namespace kadenza::services::folders
