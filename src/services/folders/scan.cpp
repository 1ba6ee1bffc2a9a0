// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/scan.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/cancellation_state.hpp>
#include <boost/asio/this_coro.hpp>

#include "core/blocking.hpp"
#include "core/identity.hpp"
#include "core/ingest/encoding.hpp"
#include "core/ingest/file_roles.hpp"
#include "core/ingest/grouping.hpp"
#include "core/ingest/name_rules.hpp"
#include "core/ingest/playlist_files.hpp"
#include "core/ingest/text.hpp"
#include "core/song_editor.hpp"
#include "services/folders/coverage.hpp"
#include "services/folders/file_reader.hpp"
#include "services/folders/folder_playlists.hpp"
#include "services/folders/group_import.hpp"
#include "services/folders/held_files.hpp"
#include "services/listeners/parallel.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;

constexpr core::Duration kLocalSettle = std::chrono::seconds(1), kRemoteSettle = std::chrono::seconds(5);
constexpr auto kCheckpointEvery = std::chrono::seconds(3);
constexpr auto kListingTimeout = std::chrono::seconds(2);
constexpr auto kGroupsTimeout = std::chrono::days(30);
constexpr std::size_t kGroupSlots = 40, kSlotsPerGroupMax = 8;
/// In a larger directory, a new file is planned without its unchanged neighbours.
constexpr std::size_t kReplannedFilesMax = 500;

bool is_audio_path(std::string_view path) {
  return core::ingest::file_kind(core::ingest::name_of(path)) == core::ingest::FileKind::kAudio;
}

bool is_sidecar_path(std::string_view path) {
  return core::ingest::role_of(path) != core::ingest::FileRole::kAudio;
}

std::string album_directory(const std::string& directory) {
  const std::string file = directory.empty() ? "x" : directory + "/x";
  return std::string(core::ingest::group_folder_of(file));
}

class Scan : public std::enable_shared_from_this<Scan> {
 public:
  Scan(FolderState& folder, core::Principal owner, core::Background& workers)
      : folder_(folder), context_(folder.context), workers_(workers), progress_{folder, std::move(owner)} {}

  Task<Result<ScanOutcome>> run(ScanRequest request) {
    ScanOutcome outcome;
    const bool everything = request.scope.contains("");
    auto walk = [this, &request] { return look(request); };
    auto walked = co_await core::run_on(context_.disk, std::move(walk));
    if (!walked && walked.error().code != core::Errc::kUnavailable) co_return std::unexpected(walked.error());
    if (!walked) outcome.offline = walked.error().detail;
    if (outcome.offline) co_return outcome;
    if (everything || walked->unwatched) folder_.unwatched = walked->unwatched;
    progress_.walk = std::move(*walked);
    if (!walk_.is_empty() || folder_.list->unsaved() > 0) KADENZA_CO_TRY_VOID(co_await folder_.list.load());
    if (!walk_.is_empty() && !folder_.list.is_complete()) KADENZA_CO_TRY_VOID(co_await check_partial_list());
    if (seems_unmounted()) {
      outcome.offline = core::message("folder_empty", "{} has no music, so its disk seems to be offline.",
                                      folder_.settings.path);
      co_return outcome;
    }
    context_.in_place.set_offline(folder_.settings.path, false);
    KADENZA_CO_TRY_VOID(co_await announce(everything));
    if (!walk_.is_empty()) KADENZA_CO_TRY_VOID(co_await apply());
    if (!walk_.is_empty() || !walk_.structure.directories.empty()) KADENZA_CO_TRY_VOID(co_await finish());
    outcome.warnings = walk_.warnings;
    if (progress_.failure) outcome.warnings.push_back(progress_.failure->detail);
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
    wanted.full = request.full;
    wanted.entering = [this](const std::string& directory) { folder_.watcher.watch(directory); };
    wanted.stopping = &folder_.stopping;
    auto walked = walk_folder(wanted, folder_.cache);
    if (!walked || walked->has_audio || walked->is_empty() || wanted.scope.contains("")) return walked;
    wanted.scope = {""};
    return walk_folder(wanted, folder_.cache);
  }

  /// Not while the folder is offline: it may have been restored on another node, which reads it now. Fails if
  /// another node has taken it over, because two would undo each other's changes to the file list.
  Task<Result<void>> announce(bool everything) {
    const bool has_no_news = folder_.listed && walk_.is_empty() && folder_.settings.epoch == 0;
    // Status and prune rely on a scan of everything to notice a takeover.
    if (has_no_news && !everything) co_return Result<void>();
    file_lists::ListedFolder own{folder_.settings.id, context_.node, folder_.settings.path,
                                 core::owner_key(progress_.owner), folder_.settings.epoch};
    const auto all =
        co_await file_lists::listed_folders(context_.documents, context_.clock.now() + kListingTimeout);
    if (all) {
      const auto entry = std::ranges::find(*all, own.id, &file_lists::ListedFolder::id);
      if (!has_no_news || entry == all->end()) folder_.listed = entry != all->end() && *entry == own;
      folder_.taken_over.reset();
      if (entry != all->end() && entry->epoch > own.epoch) {
        folder_.listed = false;
        folder_.taken_over = {core::Errc::kConflict,
                              core::message("folder_read_elsewhere",
                                            "The node {} has taken this folder over. Run “kadenza folder "
                                            "remove {}” here, or add it again with --id to take it back.",
                                            entry->node, own.id)};
      }
    }
    if (folder_.taken_over) co_return std::unexpected(*folder_.taken_over);
    // A node that is cut off reads on. If it overwrites a takeover, the other node's next scan repeats that.
    if (folder_.listed) co_return Result<void>();
    KADENZA_CO_TRY_VOID(
        co_await file_lists::list_folder(context_.documents, std::move(own), context_.deadline()));
    folder_.listed = true;
    co_return Result<void>();
  }

  /// Without a file's entry its retag would become another song, and its deletion would never be noted.
  Task<Result<void>> check_partial_list() {
    auto read = [this] { return folder_.cache.files_with(SeenFile::Result::kSong); };
    KADENZA_CO_TRY(const auto songs, co_await core::run_on(context_.blocking, std::move(read)));
    const auto is_listed = [this](const SeenFile& file) {
      return folder_.list->known().find(file.path) != nullptr;
    };
    if (std::ranges::all_of(songs, is_listed)) co_return Result<void>();
    if (walk_.has_audio) context_.in_place.set_offline(folder_.settings.path, false);
    co_return incomplete_list();
  }

  bool seems_unmounted() {
    if (walk_.has_audio || walk_.is_empty()) return false;
    return std::ranges::any_of(folder_.list->known().files(), [this](const auto& entry) {
      return !entry.second.deleted && !entry.second.songs.empty() && walk_.is_gone(entry.first);
    });
  }

  Task<Result<void>> apply() {
    co_await settle();
    auto gather = [this] { return related_files(); };
    KADENZA_CO_TRY(const auto unchanged, co_await core::run_on(context_.blocking, std::move(gather)));
    progress_.results.directories = walk_.structure.directories;
    progress_.results.directories.erase("");  // see Walk::is_first()
    const auto imported = co_await import_all(unchanged);
    KADENZA_CO_TRY(const auto all_ended, co_await slots_.acquire(kGroupsTimeout, kGroupSlots));
    KADENZA_CO_TRY_VOID(imported);
    if (folder_.stopping) co_return core::fail(core::Errc::kCancelled);
    record_unsupported();
    co_await progress_.list_refused();
    KADENZA_CO_TRY_VOID(co_await forget_vanished());
    co_return co_await record_other_files();
  }

  Task<Result<void>> finish() {
    progress_.results.directories = walk_.structure.directories;
    progress_.results.gone_directories = walk_.structure.gone_directories;
    progress_.results.gone_files = walk_.structure.gone_files;
    co_return co_await checkpoint();
  }

  /// Waits so that a file which is being written has another stamp when it is looked at again.
  Task<void> settle() {
    const auto now = context_.clock.wall_now().time_since_epoch();
    core::Duration wait{0};
    for (const auto& [directory, files] : walk_.changed) {
      for (const WalkedFile& file : files) {
        if (!file.changed || !is_audio_path(file.seen.path)) continue;
        // inotify reports "touch -c -m" as a write that is never closed.
        const auto* known = folder_.list->known().find(file.seen.path);
        if (known != nullptr && known->stamp.size == file.seen.stamp.size)
          folder_.watcher.assume_closed(file.seen.path);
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

  /// Blocking. The files of unchanged directories that are planned with changed ones: other discs of an
  /// album, pictures further up, and albums below a changed picture.
  Result<std::vector<WalkedFile>> related_files() {
    using core::ingest::folder_of;
    PathSet touched, with_new_pictures, above;
    const auto note = [&](std::string_view path) {
      if (core::ingest::role_of(path) == core::ingest::FileRole::kPicture)
        with_new_pictures.emplace(folder_of(path));
      if (is_audio_path(path) || is_sidecar_path(path)) touched.emplace(folder_of(path));
    };
    for (const auto& [directory, files] : walk_.changed) {
      for (const WalkedFile& file : files) {
        if (file.changed) note(file.seen.path);
      }
    }
    std::ranges::for_each(walk_.structure.gone_files, note);
    for (const std::string& directory : touched) albums_.insert(album_directory(directory));
    std::map<std::string, std::string> album_of;
    for (const auto& [directory, mount] : walk_.cached_directories) {
      const auto& album = album_of[directory] = album_directory(directory);
      if (with_new_pictures.contains(folder_of(album)) ||
          with_new_pictures.contains(folder_of(folder_of(album))))
        albums_.insert(album);
    }
    for (const std::string& album : albums_) {
      above.emplace(folder_of(album));
      above.emplace(folder_of(folder_of(album)));
    }
    const PathSet gone(walk_.structure.gone_directories.begin(), walk_.structure.gone_directories.end());
    std::vector<WalkedFile> files;
    for (const auto& [directory, album] : album_of) {
      if (walk_.changed.contains(directory) || gone.contains(directory)) continue;
      if ((!albums_.contains(album) && !above.contains(album) && !above.contains(directory)) ||
          is_within(directory, walk_.unreachable))
        continue;
      KADENZA_TRY(auto cached, folder_.cache.files_in(directory));
      for (SeenFile& file : cached) {
        if (file.result != SeenFile::Result::kRetry) files.push_back({std::move(file), false});
      }
    }
    return files;
  }

  Task<Result<void>> import_all(const std::vector<WalkedFile>& unchanged) {
    std::vector<const WalkedFile*> audio, sidecars;
    const auto take = [&](const WalkedFile& file) {
      if (is_audio_path(file.seen.path)) audio.push_back(&file);
      if (is_sidecar_path(file.seen.path)) sidecars.push_back(&file);
    };
    for (const auto& [directory, files] : walk_.changed) std::ranges::for_each(files, take);
    std::ranges::for_each(unchanged, take);
    const auto sorted_paths = [](std::vector<const WalkedFile*>& files) {
      const auto path_of = [](const WalkedFile* file) { return std::string_view(file->seen.path); };
      std::ranges::sort(files, {}, path_of);
      std::vector<std::string_view> paths(files.size());
      std::ranges::transform(files, paths.begin(), path_of);
      return paths;
    };
    const auto audio_paths = sorted_paths(audio), sidecar_paths = sorted_paths(sidecars);
    const auto groups = core::ingest::group_files(audio_paths, sidecar_paths);
    for (const core::ingest::FileGroup& group : groups) {
      if (!albums_.contains(group.folder)) continue;
      const auto is_changed = [&sidecars](std::size_t index) { return sidecars[index]->changed; };
      const bool whole =
          group.audio.size() <= kReplannedFilesMax || std::ranges::any_of(group.sidecars, is_changed);
      std::vector<WalkedFile> files;
      for (const std::size_t index : group.audio) {
        if (whole || audio[index]->changed) files.push_back(*audio[index]);
      }
      const std::size_t songs = files.size();
      if (songs == 0) continue;
      for (const std::size_t index : group.sidecars) files.push_back(*sidecars[index]);
      auto one =
          std::make_shared<GroupImport>(progress_, std::move(files), songs, songs < group.audio.size());
      KADENZA_CO_TRY_VOID(co_await import_group(std::move(one), std::min(songs, kSlotsPerGroupMax)));
      if (context_.clock.now() >= next_checkpoint_) KADENZA_CO_TRY_VOID(co_await checkpoint());
    }
    co_return Result<void>();
  }

  /// Groups are planned in order and stored concurrently. One that shares an album's name with a group being
  /// stored waits for it and is planned again, so the outcome does not depend on timing.
  Task<Result<void>> import_group(std::shared_ptr<GroupImport> group, std::size_t slots) {
    const bool has_work = co_await group->read();
    if (!has_work) co_return Result<void>();
    const auto busy = storing_;
    KADENZA_CO_TRY(auto albums, co_await group->plan());
    if (std::ranges::any_of(albums, [&busy](const core::AlbumId& album) { return busy.contains(album); })) {
      KADENZA_CO_TRY(const auto all_ended, co_await slots_.acquire(kGroupsTimeout, kGroupSlots));
      KADENZA_CO_TRY(albums, co_await group->plan());
    }
    // A node keeps few CUE images at a time, and their tracks fill the uplink anyway.
    if (group->has_cue_image()) slots = kGroupSlots / 2;
    KADENZA_CO_TRY(auto permit, co_await slots_.acquire(kGroupsTimeout, slots));
    storing_.insert(albums.begin(), albums.end());
    auto job = std::make_shared<StoreJob>(shared_from_this(), std::move(group), std::move(albums),
                                          std::move(permit));
    workers_.spawn([job] { return store(job); });
    co_return Result<void>();
  }

  struct StoreJob {
    StoreJob(std::shared_ptr<Scan> of, std::shared_ptr<GroupImport> files, std::vector<core::AlbumId> names,
             core::Semaphore::Permit slots)
        : scan(std::move(of)), group(std::move(files)), albums(std::move(names)), permit(std::move(slots)) {}

    std::shared_ptr<Scan> scan;
    std::shared_ptr<GroupImport> group;
    std::vector<core::AlbumId> albums;
    core::Semaphore::Permit permit;
  };

  static Task<void> store(std::shared_ptr<StoreJob> job) {
    // A file in place ends soon, and must reach the list once it is referenced. A track may wait for a slow
    // link.
    if (!job->group->has_cue_image()) {
      const boost::asio::disable_cancellation never;
      co_await boost::asio::this_coro::reset_cancellation_state(never);
    }
    co_await job->group->store();
    for (const core::AlbumId& album : job->albums) job->scan->storing_.erase(album);
    job->permit = {};
  }

  Task<Result<void>> checkpoint() {
    const auto results = std::exchange(progress_.results, {});
    KADENZA_CO_TRY_VOID(co_await context_.in_place.flush());
    KADENZA_CO_TRY_VOID(co_await folder_.list.save());
    auto write = [this, &results] { return folder_.cache.apply(results); };
    KADENZA_CO_TRY_VOID(co_await core::run_on(context_.blocking, std::move(write)));
    next_checkpoint_ = context_.clock.now() + kCheckpointEvery;
    co_return Result<void>();
  }

  /// The present file that a deleted one has become: one with its bytes, or one with its audio that came in
  /// the scan in which it vanished. Any other is a file of its own, and does not end the deleted one's
  /// backup.
  std::optional<core::ingest::KnownFile> moved_to(const std::string& path,
                                                  const core::ingest::KnownFile& file, bool just_now) {
    const auto& known = folder_.list->known();
    const auto held = held_file(file);
    const auto has_its_audio = [&file](const core::ingest::KnownFile& other) {
      return std::ranges::all_of(file.songs, [&other](const core::FileIdentity& was) {
        return std::ranges::find(other.songs, was.stream, &core::FileIdentity::stream) != other.songs.end();
      });
    };
    const auto key = file.songs.empty() ? core::SongId{file.hash.bytes} : file.songs.front().song;
    for (const std::string& candidate : known.paths_of(key)) {
      const auto& other = *known.find(candidate);
      if (other.deleted || !has_its_audio(other)) continue;
      const auto theirs = held_file(other);
      const bool retagged = just_now && progress_.listed.contains(candidate);
      if (!held || is_displaced(path) || retagged || (theirs && theirs->audio == held->audio)) return other;
    }
    return std::nullopt;
  }

  /// Has the next scan read the other files of a song whose file is gone, so that one of them can take over.
  Task<Result<void>> promote_other_rips(core::FileIdentity gone) {
    if (context_.in_place.is_referenced(gone.file)) co_return Result<void>();
    core::LookupRequest lookup;
    lookup.songs.push_back(gone.song);
    KADENZA_CO_TRY(const auto found,
                   co_await context_.library.lookup(std::move(lookup), context_.deadline()));
    if (!found.songs.front() || found.songs.front()->audio != gone.file) co_return Result<void>();
    const auto& known = folder_.list->known();
    for (const std::string& path : known.paths_of(gone.song)) {
      const auto& other = *known.find(path);
      if (other.deleted) continue;
      progress_.unsettled.emplace(core::ingest::folder_of(path));
      progress_.results.files.push_back({path, other.stamp, SeenFile::Result::kRetry, 0,
                                         core::message("folder_file_queued", "it will be read again")});
    }
    co_return Result<void>();
  }

  Task<Result<void>> forget_vanished() {
    std::vector<std::pair<std::string, core::ingest::KnownFile>> vanished;
    for (const auto& [path, file] : folder_.list->known().files()) {
      if (!file.deleted && walk_.is_gone(path)) vanished.emplace_back(path, file);
    }
    listeners::IndexedJob forget = [&](std::size_t index) -> Task<Result<void>> {
      auto& entry = vanished[index];
      KADENZA_CO_TRY_VOID(co_await forget_references(folder_, entry.first, entry.second));
      entry.second.deleted = true;
      folder_.list->put(entry.first, entry.second);
      co_return Result<void>();
    };
    KADENZA_CO_TRY_VOID(co_await listeners::in_parallel(vanished.size(), std::move(forget)));
    for (const auto& entry : vanished) {
      if (entry.second.songs.size() == 1)
        KADENZA_CO_TRY_VOID(co_await promote_other_rips(entry.second.songs.front()));
    }
    std::vector<std::pair<std::string, core::ingest::KnownFile>> deleted;
    for (const auto& [path, file] : folder_.list->known().files()) {
      if (file.deleted) deleted.emplace_back(path, file);
    }
    for (const auto& entry : deleted) {
      const bool just_now =
          std::ranges::binary_search(vanished, entry.first, {}, [](const auto& one) { return one.first; });
      const auto successor = moved_to(entry.first, entry.second, just_now);
      if (!successor) continue;
      if (!is_displaced(entry.first))
        KADENZA_CO_TRY_VOID(co_await release_overwritten(folder_, entry.first, entry.second, *successor));
      folder_.list->erase(entry.first);
    }
    for (const auto& [path, file] : vanished)
      folder_.counts.deleted += folder_.list->known().find(path) ? 1 : 0;
    co_return Result<void>();
  }

  void record_unsupported() {
    for (const auto& [directory, files] : walk_.changed) {
      for (const WalkedFile& file : files) {
        const auto name = core::ingest::name_of(file.seen.path);
        if (!file.changed || core::ingest::file_kind(name) != core::ingest::FileKind::kUnsupported) continue;
        const core::Error error{core::Errc::kUnsupportedMedia,
                                core::message("folder_format_unsupported", "the format {} is not supported",
                                              display_path(core::ingest::lower_extension(name)))};
        progress_.record(file.seen, error);
      }
    }
  }

  /// Last, so that a scan which is interrupted still finds a new cover or text changed the next time.
  Task<Result<void>> record_other_files() {
    for (const auto& [directory, files] : walk_.changed) {
      for (const WalkedFile& file : files) {
        const auto name = core::ingest::name_of(file.seen.path);
        if (!file.changed || is_audio_path(name) || core::ingest::is_playlist_name(name)) continue;
        if (core::ingest::file_kind(name) != core::ingest::FileKind::kUnsupported) {
          progress_.results.files.push_back(file.seen);
        }
      }
    }
    co_return co_await import_playlists(progress_);
  }

  FolderState& folder_;
  const Context& context_;
  core::Background& workers_;
  ScanProgress progress_;
  const Walk& walk_ = progress_.walk;
  PathSet albums_;  ///< the album directories to plan
  core::Semaphore slots_{kGroupSlots};
  std::set<core::AlbumId> storing_;
  core::Instant next_checkpoint_ = context_.clock.now() + kCheckpointEvery;
};

}  // namespace

Task<Result<ScanOutcome>> scan_folder(FolderState& folder, core::Principal owner, ScanRequest request,
                                      core::Background& workers) {
  const auto scan = std::make_shared<Scan>(folder, std::move(owner), workers);
  co_return co_await scan->run(std::move(request));
}

}  // namespace kadenza::services::folders
