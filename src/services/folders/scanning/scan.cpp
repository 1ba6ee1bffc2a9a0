// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/scanning/scan.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/blocking.hpp"
#include "core/container.hpp"
#include "core/song_editor.hpp"
#include "rules/ingest/text.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/restore/restored_files.hpp"
#include "services/folders/restore/shared_options.hpp"
#include "services/folders/scanning/album_import.hpp"
#include "services/folders/scanning/backup_rules.hpp"
#include "services/folders/scanning/folder_playlists.hpp"
#include "services/folders/scanning/hard_links.hpp"
#include "services/folders/scanning/plain_files.hpp"
#include "services/folders/scanning/scrub.hpp"
#include "services/folders/scanning/skipped_files.hpp"
#include "services/folders/status/folder_events.hpp"
#include "services/folders/takeover/takeover.hpp"
#include "services/folders/vanished/vanished_files.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;

constexpr core::Duration kLocalSettle = std::chrono::seconds(1), kRemoteSettle = std::chrono::seconds(5);
constexpr auto kListingTimeout = std::chrono::seconds(2);

class Scan : public std::enable_shared_from_this<Scan> {
 public:
  Scan(FolderState& folder, core::Principal owner, core::Background& workers)
      : folder_(folder), context_(folder.context), workers_(workers), progress_{folder, std::move(owner)} {}

  Task<Result<ScanOutcome>> run(ScanRequest request) {
    ScanOutcome outcome;
    const bool everything = request.scope.contains("");
    auto walked = co_await core::run_on(context_.disk, [this, &request] { return look(request); });
    if (!walked && walked.error().code != core::Errc::kUnavailable) co_return std::unexpected(walked.error());
    if (!walked) outcome.offline = walked.error().detail;
    if (outcome.offline) co_return outcome;
    if (everything || walked->unwatched) folder_.unwatched = walked->unwatched;
    progress_.walk = std::move(*walked);
    std::erase_if(folder_.ignored, [this](const auto& entry) { return is_within(entry.first, walk_.scope); });
    folder_.ignored.merge(progress_.walk.ignored);
    folder_.disk = walk_.disk;
    progress_.time = context_.clock.wall_now();
    Result<void> caught_up;
    if (!walk_.is_empty()) caught_up = co_await context_.check_caught_up();
    if (!walk_.is_empty() || folder_.list->unsaved() > 0) KADENZA_CO_TRY_VOID(co_await folder_.list.load());
    if (!walk_.is_empty() && !folder_.list.is_complete()) KADENZA_CO_TRY_VOID(co_await check_partial_list());
    const auto unreadable = walk_.unreachable.size();
    progress_.restoring = progress_.restoring || folder_.restoring;
    if (progress_.restoring) leave_to_restore(progress_);
    const bool unmounted = co_await seems_unmounted(progress_, request.full);
    if (unmounted) {
      const std::string& root = folder_.settings.path;
      outcome.offline =
          walk_.has_audio
              ? core::message("folder_only_strays",
                              "{} has none of its songs, so its disk seems to be offline. If you replaced "
                              "them, run “kadenza folder scan --full”.",
                              root)
              : core::message("folder_empty",
                              "{} has no music, so its disk seems to be offline. If you have replaced the "
                              "disk, run “kadenza folder restore”.",
                              root);
      if (core::is_in_container()) {
        outcome.offline = core::message(
            "folder_offline_in_container",
            "{} If the host has mounted the disk since the container started, just restart the container.",
            *outcome.offline);
      }
      co_return outcome;
    }
    context_.referenced_songs.set_offline(folder_.settings.path, false);
    KADENZA_CO_TRY_VOID(co_await announce(everything));
    if (!folder_.options_shared) {
      const auto shared = co_await share_options(context_, folder_.settings);
      folder_.options_shared = shared.has_value();
      if (shared) co_await note_notifier(context_, folder_.settings.id);
    }
    if (!walk_.is_empty()) KADENZA_CO_TRY_VOID(co_await apply(request.full, caught_up));
    if (!walk_.is_empty() || !walk_.structure.directories.empty()) KADENZA_CO_TRY_VOID(co_await finish());
    outcome.warnings = walk_.warnings;
    if (progress_.failure) outcome.warnings.push_back(progress_.failure->detail);
    outcome.unreadable = unreadable;
    outcome.failed = progress_.failure.has_value();
    outcome.unsettled = std::move(progress_.unsettled);
    co_return outcome;
  }

 private:
  /// Blocking. Only a walk of everything can tell an empty folder from a deleted album.
  Result<Walk> look(const ScanRequest& request) {
    WalkRequest wanted{folder_.settings.path, folder_.settings.exclude};
    wanted.scope.clear();
    for (const std::string& directory : request.scope) wanted.scope.insert(album_directory(directory));
    wanted.private_directories = context_.private_directories;
    wanted.hidden = folder_.settings.companions;
    wanted.erased.insert(folder_.settings.erased.begin(), folder_.settings.erased.end());
    wanted.erased_hashes.insert(folder_.settings.erased_hashes.begin(), folder_.settings.erased_hashes.end());
    wanted.full = request.full;
    wanted.entering = [this](const std::string& directory) { folder_.watcher.watch(directory); };
    wanted.stopping = &folder_.stopping;
    auto walked = walk_folder(wanted, folder_.cache);
    if (!walked || walked->has_audio || walked->is_empty() || wanted.scope.contains("")) return walked;
    wanted.scope = {""};
    return walk_folder(wanted, folder_.cache);
  }

  /// Registers this node as the folder's reader. Do not call it while the folder is offline: it may have been
  /// restored on another node. Fails if another node has taken it over, because the two would undo each
  /// other's changes to the file list.
  Task<Result<void>> announce(bool everything) {
    const bool has_no_news = folder_.listed && walk_.is_empty() && folder_.settings.epoch == 0;
    // Status and prune rely on a scan of everything to notice a takeover.
    if (has_no_news && !everything) co_return Result<void>();
    file_lists::ListedFolder own{folder_.settings.id,    context_.node,
                                 folder_.settings.path,  core::owner_key(progress_.owner),
                                 folder_.settings.epoch, context_.self};
    auto all =
        co_await file_lists::listed_folders(context_.documents, context_.clock.now() + kListingTimeout);
    if (all) {
      const auto entry = std::ranges::find(*all, own.id, &file_lists::ListedFolder::id);
      const auto latest = co_await latest_reader(context_, own, context_.clock.now() + kListingTimeout);
      if (latest && entry != all->end() && latest->epoch > std::max(own.epoch, entry->epoch)) {
        *entry = *latest;
        (void)co_await file_lists::list_folder(context_.documents, *latest, context_.deadline());
      }
      if (!has_no_news || entry == all->end()) folder_.listed = entry != all->end() && *entry == own;
      folder_.taken_over.reset();
      if (entry != all->end() && entry->epoch > own.epoch) {
        folder_.listed = false;
        folder_.taken_over = takeover_error(context_, folder_.settings, *entry);
      } else if (latest && latest->epoch > own.epoch) {  // and has forgotten it, with its file list
        folder_.taken_over = takeover_error(context_, folder_.settings, *latest);
      }
    }
    if (folder_.taken_over) co_return std::unexpected(*folder_.taken_over);
    // A partitioned node keeps scanning. If it overwrites a takeover, a later scan of either node restores
    // it.
    if (folder_.listed) co_return Result<void>();
    KADENZA_CO_TRY_VOID(
        co_await file_lists::list_folder(context_.documents, std::move(own), context_.deadline()));
    folder_.listed = true;
    co_return Result<void>();
  }

  /// Checks that an incomplete list has an entry for every cached song. Without its entry, a retagged file
  /// would become a new song and a deletion would be missed.
  Task<Result<void>> check_partial_list() {
    KADENZA_CO_TRY(const auto songs, co_await core::run_on(context_.blocking, [this] {
                     return folder_.cache.files_with(SeenFile::Result::kSong);
                   }));
    const auto is_listed = [this](const SeenFile& file) {
      return folder_.list->known().find(file.path) != nullptr;
    };
    if (std::ranges::all_of(songs, is_listed)) co_return Result<void>();
    if (walk_.has_audio) context_.referenced_songs.set_offline(folder_.settings.path, false);
    co_return incomplete_list();
  }

  Task<Result<void>> apply(bool full, Result<void> caught_up) {
    KADENZA_CO_TRY_VOID(co_await withhold_erased_files(progress_));
    if (!caught_up) co_await skip_unknown_files(progress_);
    if (caught_up && !full) KADENZA_CO_TRY_VOID(co_await postpone_restless_files(progress_));
    if (full) folder_.postponed.clear();
    progress_.damage = DamageCheck(folder_.list->known(), walk_);
    co_await settle();
    progress_.results.directories = walk_.structure.directories;
    progress_.results.directories.erase("");  // see Walk::is_first()
    std::shared_ptr<ScanProgress> shared(shared_from_this(), &progress_);
    KADENZA_CO_TRY_VOID(co_await import_albums(std::move(shared), workers_));
    if (folder_.stopping) co_return core::fail(core::Errc::kCancelled);
    if (!caught_up) {
      KADENZA_CO_TRY_VOID(co_await progress_.checkpoint());
      co_return caught_up;
    }
    // No checkpoint from here on, so that an interrupted scan still finds a playlist changed the next time.
    KADENZA_CO_TRY(const auto troubled, co_await list_plain_files(progress_));
    if (!progress_.restoring) KADENZA_CO_TRY_VOID(co_await forget_vanished(progress_));
    for (const auto& old : progress_.replaced_suspects)
      KADENZA_CO_TRY_VOID(co_await supersede(folder_, old, old.path));
    if (!progress_.restoring)
      KADENZA_CO_TRY_VOID(co_await settle_originals(folder_, progress_.moved, progress_.time));
    co_await note_hard_links(progress_);
    // The playlists of a removed account have been erased with it.
    const auto owner = core::owner_key(progress_.owner);
    if (context_.accounts.principal_of(owner) || std::ranges::count(context_.users(), owner) > 0)
      KADENZA_CO_TRY_VOID(co_await import_playlists(progress_));
    progress_.results.files.insert(progress_.results.files.end(), troubled.begin(), troubled.end());
    co_return Result<void>();
  }

  Task<Result<void>> finish() {
    for (SeenFile& file : progress_.results.files) {
      const auto* known = folder_.list->known().find(file.path);
      if (file.result == SeenFile::Result::kOther && known != nullptr && !known->deleted)
        file.result = SeenFile::Result::kListed;
    }
    progress_.results.directories = walk_.structure.directories;
    progress_.results.gone_directories = walk_.structure.gone_directories;
    progress_.results.gone_files = walk_.structure.gone_files;
    KADENZA_CO_TRY_VOID(co_await progress_.checkpoint());
    KADENZA_CO_TRY(const auto left_out, co_await core::run_on(context_.blocking, [this] {
                     return folder_.cache.count(SeenFile::Result::kOther);
                   }));
    if (left_out == folder_.left_out) co_return Result<void>();
    KADENZA_CO_TRY_VOID(co_await file_lists::set_left_out(context_.documents, folder_.settings.id, left_out,
                                                          context_.deadline()));
    folder_.left_out = left_out;
    co_return Result<void>();
  }

  /// Waits so that a file which is being written has another stamp when it is looked at again.
  Task<void> settle() {
    const auto now = context_.clock.wall_now().time_since_epoch();
    core::Duration wait{0};
    for (const auto& [directory, files] : walk_.changed) {
      for (const WalkedFile& file : files) {
        if (!file.changed) continue;
        // inotify reports "touch -c -m" as a write that is never closed.
        const auto* known = folder_.list->known().find(file.seen.path);
        if (known != nullptr && known->stamp.size == file.seen.stamp.size)
          folder_.watcher.assume_closed(file.seen.path);
        if (!is_song_path(file.seen.path) || progress_.skipped.contains(file.seen.path)) continue;
        ++folder_.counts.files;
        folder_.counts.bytes += file.seen.stamp.size;
        const core::Duration age = now - std::chrono::nanoseconds(file.seen.stamp.changed_ns);
        wait =
            std::max(wait, is_within(directory, walk_.remote) ? kRemoteSettle
                                                              : std::min(kLocalSettle, kLocalSettle - age));
      }
    }
    if (wait > core::Duration(0)) co_await context_.timers.sleep_until(context_.clock.now() + wait);
  }

  FolderState& folder_;
  const Context& context_;
  core::Background& workers_;
  ScanProgress progress_;
  const Walk& walk_ = progress_.walk;
};

/// Moves FolderState::reread into the cache, where it outlasts a scan that fails, and widens `scope` to it.
Task<Result<void>> queue_rereads(FolderState& folder, PathSet& scope) {
  ScanCache::Changes changes;
  for (const std::string& path : std::exchange(folder.reread, {})) {
    if (is_displaced(path) || path.ends_with('/')) continue;
    scope.emplace(rules::ingest::folder_of(path));
    changes.files.push_back({path,
                             {},
                             SeenFile::Result::kRetry,
                             0,
                             core::message("folder_file_queued", "it will be read again")});
  }
  if (changes.files.empty()) co_return Result<void>();
  co_return co_await core::run_on(folder.context.blocking, [&]() -> Result<void> {
    // The walk would never clear a file of a directory that it does not know.
    KADENZA_TRY(const auto directories, folder.cache.directories());
    for (const SeenFile& file : changes.files) {
      const std::string directory(rules::ingest::folder_of(file.path));
      if (!directory.empty() && !directories.contains(directory)) changes.directories[directory] = false;
    }
    return folder.cache.apply(changes);
  });
}

Task<Result<ScanOutcome>> scan_pass(FolderState& folder, core::Principal owner, ScanRequest request,
                                    core::Background& workers) {
  KADENZA_CO_TRY_VOID(co_await queue_rereads(folder, request.scope));
  const auto scan = std::make_shared<Scan>(folder, std::move(owner), workers);
  co_return co_await scan->run(std::move(request));
}

}  // namespace

Task<Result<ScanOutcome>> scan_folder(FolderState& folder, core::Principal owner, ScanRequest request,
                                      core::Background& workers) {
  const auto restored = co_await files_of_restored_songs(folder);
  folder.reread.insert(restored.begin(), restored.end());
  KADENZA_CO_TRY(auto outcome, co_await scan_pass(folder, owner, std::move(request), workers));
  if (outcome.offline) co_return outcome;
  if (folder.unconfirmed_suspects) KADENZA_CO_TRY_VOID(co_await confirm_suspects(folder));
  const auto merged = folder.list->take_merged();
  for (const std::string& path : merged) {
    bool wanted = folder.settings.epoch == 0 || folder.list->known().find(path) != nullptr;
    if (!wanted && !is_displaced(path)) wanted = co_await may_list_again(folder, path);
    if (wanted) folder.reread.insert(path);
  }
  if (folder.reread.empty()) co_return outcome;
  const ScanRequest only_queued;
  KADENZA_CO_TRY(auto second, co_await scan_pass(folder, owner, only_queued, workers));
  outcome.failed = outcome.failed || second.failed;
  outcome.unsettled.merge(second.unsettled);
  co_return outcome;
}

}  // namespace kadenza::services::folders
