// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/scanning/album_import.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/cancellation_state.hpp>
#include <boost/asio/this_coro.hpp>

#include "core/blocking.hpp"
#include "rules/ingest/file_roles.hpp"
#include "rules/ingest/grouping.hpp"
#include "rules/ingest/text.hpp"
#include "services/folders/scanning/backup_rules.hpp"
#include "services/folders/scanning/group_import.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;

constexpr auto kCheckpointEvery = std::chrono::seconds(3);
constexpr auto kGroupsTimeout = std::chrono::days(30);
constexpr std::size_t kGroupSlots = 40, kSlotsPerGroupMax = 8;
/// In a larger directory, a new file is planned without its unchanged neighbours.
constexpr std::size_t kReplannedFilesMax = 500;

bool is_sidecar_path(std::string_view path) {
  return rules::ingest::role_of(path) != rules::ingest::FileRole::kAudio && !is_hidden_path(path);
}

class AlbumImport : public std::enable_shared_from_this<AlbumImport> {
 public:
  AlbumImport(std::shared_ptr<ScanProgress> scan, core::Background& workers)
      : scan_(std::move(scan)), workers_(workers) {}

  Task<Result<void>> run() {
    KADENZA_CO_TRY(const auto unchanged,
                   co_await core::run_on(context_.blocking, [this] { return related_files(); }));
    const auto imported = co_await import_all(unchanged);
    KADENZA_CO_TRY(const auto all_ended, co_await slots_.acquire(kGroupsTimeout, kGroupSlots));
    co_return imported;
  }

 private:
  /// Blocking. The files of unchanged directories that are planned with changed ones: other discs of an
  /// album, pictures further up, and albums below a changed picture.
  Result<std::vector<WalkedFile>> related_files() {
    using rules::ingest::folder_of;
    PathSet touched, with_new_pictures, above;
    const auto note = [&](std::string_view path) {
      if (rules::ingest::role_of(path) == rules::ingest::FileRole::kPicture)
        with_new_pictures.emplace(folder_of(path));
      if (is_song_path(path) || is_sidecar_path(path)) touched.emplace(folder_of(path));
    };
    for (const auto& [directory, files] : walk_.changed) {
      for (const WalkedFile& file : files) {
        if (file.changed) note(file.seen.path);
      }
    }
    for (const std::string& path : walk_.structure.gone_files) {
      note(path);
      if (is_sidecar_path(path)) lost_sidecars_.insert(album_directory(folder_of(path)));
    }
    // An album's cover may have been in a directory of artwork.
    touched.insert(walk_.structure.gone_directories.begin(), walk_.structure.gone_directories.end());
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
      KADENZA_TRY(auto cached, scan_->folder.cache.files_in(directory));
      for (SeenFile& file : cached) {
        if (!file.needs_retry()) files.push_back({std::move(file), false});
      }
    }
    return files;
  }

  Task<Result<void>> import_all(const std::vector<WalkedFile>& unchanged) {
    std::vector<const WalkedFile*> audio, sidecars;
    const auto take = [&](const WalkedFile& file) {
      if (is_song_path(file.seen.path)) audio.push_back(&file);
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
    const auto groups = rules::ingest::group_files(audio_paths, sidecar_paths);
    for (const rules::ingest::FileGroup& group : groups) {
      if (!albums_.contains(group.folder)) continue;
      const auto is_changed = [&sidecars](std::size_t index) { return sidecars[index]->changed; };
      const bool whole = group.audio.size() <= kReplannedFilesMax || lost_sidecars_.contains(group.folder) ||
                         std::ranges::any_of(group.sidecars, is_changed);
      std::vector<WalkedFile> files;
      for (const std::size_t index : group.audio) {
        if ((whole || audio[index]->changed) && !scan_->skipped.contains(audio[index]->seen.path))
          files.push_back(*audio[index]);
      }
      const std::size_t songs = files.size();
      if (songs == 0) continue;
      for (const std::size_t index : group.sidecars) files.push_back(*sidecars[index]);
      auto one = std::make_shared<GroupImport>(*scan_, std::move(files), songs, songs < group.audio.size());
      KADENZA_CO_TRY_VOID(co_await import_group(std::move(one), std::min(songs, kSlotsPerGroupMax)));
      if (context_.clock.now() < next_checkpoint_) continue;
      KADENZA_CO_TRY_VOID(co_await scan_->checkpoint());
      next_checkpoint_ = context_.clock.now() + kCheckpointEvery;
    }
    co_return Result<void>();
  }

  /// Groups are planned in order and stored concurrently. One that shares an album's name with a group being
  /// stored waits for it and is planned again, so the outcome does not depend on timing.
  Task<Result<void>> import_group(std::shared_ptr<GroupImport> group, std::size_t slots) {
    const bool has_work = co_await group->read();
    if (!has_work) co_return Result<void>();
    const auto busy = storing_;
    auto albums = co_await group->plan();
    if (std::ranges::any_of(albums, [&busy](const core::AlbumId& album) { return busy.contains(album); })) {
      KADENZA_CO_TRY(const auto all_ended, co_await slots_.acquire(kGroupsTimeout, kGroupSlots));
      albums = co_await group->plan();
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
    StoreJob(std::shared_ptr<AlbumImport> of, std::shared_ptr<GroupImport> files,
             std::vector<core::AlbumId> names, core::Semaphore::Permit slots)
        : owner(std::move(of)), group(std::move(files)), albums(std::move(names)), permit(std::move(slots)) {}

    std::shared_ptr<AlbumImport> owner;
    std::shared_ptr<GroupImport> group;
    std::vector<core::AlbumId> albums;
    core::Semaphore::Permit permit;
  };

  static Task<void> store(std::shared_ptr<StoreJob> job) {
    // Referencing a file is quick and must be followed by its list entry, so it is not cancelled. Storing a
    // CUE track may wait for a slow link, so that stays cancellable.
    if (!job->group->has_cue_image()) {
      const boost::asio::disable_cancellation never;
      co_await boost::asio::this_coro::reset_cancellation_state(never);
    }
    co_await job->group->store();
    for (const core::AlbumId& album : job->albums) job->owner->storing_.erase(album);
    job->permit = {};
  }

  const std::shared_ptr<ScanProgress> scan_;
  core::Background& workers_;
  const Context& context_ = scan_->folder.context;
  const Walk& walk_ = scan_->walk;
  PathSet albums_;         ///< the album directories to plan
  PathSet lost_sidecars_;  ///< those in which a picture or text was deleted
  core::Semaphore slots_{kGroupSlots};
  std::set<core::AlbumId> storing_;
  core::Instant next_checkpoint_ = context_.clock.now() + kCheckpointEvery;
};

}  // namespace

Task<Result<void>> import_albums(std::shared_ptr<ScanProgress> scan, core::Background& workers) {
  const auto albums = std::make_shared<AlbumImport>(std::move(scan), workers);
  co_return co_await albums->run();
}

}  // namespace kadenza::services::folders
