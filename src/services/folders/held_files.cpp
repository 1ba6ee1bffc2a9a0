// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/held_files.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <iterator>
#include <map>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "core/amendments.hpp"
#include "core/backoff.hpp"
#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"
#include "core/replace_file.hpp"
#include "rules/scanning/file_status.hpp"
#include "services/folders/scanning/walk.hpp"
#include "services/folders/status/coverage.hpp"
#include "services/folders/takeover/takeover.hpp"
#include "services/listeners/parallel.hpp"

namespace kadenza::services::folders {
namespace {

using core::Errc;
using core::Result;
using core::Task;
using rules::ingest::KnownFile;

/// The batch size, which bounds how long a due scan waits.
constexpr std::size_t kHoldsAtOnce = 128;
constexpr auto kHashTimeout = std::chrono::hours(6);
constexpr core::Backoff kListRetry{std::chrono::seconds(2), std::chrono::minutes(1)};

bool needs_hold(const KnownFile& entry, const library::FileSong& file) {
  return std::ranges::any_of(holds_of(entry), [&file](const library::FileSong& held) {
    return held.id == file.id && held.audio == file.audio;
  });
}

/// Notes what the folder has to do for a present file between scans.
void queue_work(FolderState& folder, const std::string& path, const KnownFile& file) {
  if (const auto held = file_on_disk(file); held && file.gap == KnownFile::Gap::kNone)
    folder.unheld[path] = *held;
  if (file.suspect && file.suspect->has_good_copy) folder.unconfirmed_suspects = true;
  if (file.applied != core::Digest{} && !file.songs.empty() && !file.suspect)
    folder.changed_while_removed[path] = file.songs.front().song;
}

/// Takes files back out of the trash if another node has forgotten the folder that still lists them.
Task<Result<void>> keep_forgotten_files(const FolderState& folder, std::vector<library::FileSong> files) {
  auto& songs = folder.context.referenced_songs;
  for (const library::FileSong& file : files) {
    KADENZA_CO_TRY(const auto hold, co_await find_hold(folder, file));
    if (!hold || core::is_expired(*hold)) continue;
    const auto release = core::release_of(*hold);
    if (release && release->cause == core::Release::Cause::kForgotten)
      KADENZA_CO_TRY_VOID(co_await songs.keep(folder.settings.id, file));
  }
  co_return Result<void>();
}

/// Returns how many folders there are.
Task<Result<std::size_t>> hold_all_lists(const Context& context) {
  KADENZA_CO_TRY(const auto folders,
                 co_await file_lists::listed_folders(context.documents, context.deadline()));
  for (const auto& folder : folders) {
    std::map<std::string, library::FileSong> files;
    file_lists::FileVisitor note = [&files](const std::string& path, const KnownFile& file) {
      if (const auto held = held_file(file); held && has_hold(path)) files[path] = *held;
    };
    KADENZA_CO_TRY(
        const bool complete,
        co_await file_lists::visit_files(context.documents, folder.id, std::move(note), context.deadline()));
    if (!complete) co_return incomplete_list();
    std::size_t absent = 0;
    for (const auto& entry : files) {
      KADENZA_CO_TRY(const bool held, co_await context.referenced_songs.hold_stored(folder.id, entry.second));
      absent += held ? 0 : 1;
    }
    if (absent > 0 && folder.node != context.node) {
      core::log::debug("{} files of library folder {} have no hold yet, and no copy on this node", absent,
                       folder.id);
    }
  }
  co_return folders.size();
}

}  // namespace

core::SongId hold_id(const FolderState& folder, const library::FileSong& file) {
  return core::Hold{file.id, folder.settings.id}.id(file.audio);
}

Task<Result<std::optional<core::Song>>> find_hold(const FolderState& folder, library::FileSong file) {
  KADENZA_CO_TRY(auto rows, co_await folder.context.referenced_songs.rows_with(file.audio));
  const auto hold = std::ranges::find(rows, hold_id(folder, file), &core::Song::id);
  if (hold == rows.end()) co_return std::optional<core::Song>();
  co_return std::optional(std::move(*hold));
}

std::optional<library::FileSong> file_on_disk(const KnownFile& file) {
  const auto& damage = file.suspect;
  if (!damage || !damage->has_good_copy || damage->hash == core::Digest{}) return held_file(file);
  if (damage->stamp.size == 0) return std::nullopt;
  return library::FileSong{{damage->hash.bytes}, damage->hash, damage->stamp.size};
}

std::vector<library::FileSong> holds_of(const KnownFile& file) {
  std::vector<library::FileSong> holds;
  for (const auto& one : {held_file(file), file_on_disk(file)}) {
    if (one && (holds.empty() || holds.front().audio != one->audio)) holds.push_back(*one);
  }
  return holds;
}

void list_file(FolderState& folder, const std::string& path, KnownFile file, core::WallTime now) {
  queue_work(folder, path, file);
  folder.list.put(path, std::move(file), now);
}

Task<Result<core::Digest>> hash_file(FolderState& folder, std::string path, rules::ingest::FileStamp stamp) {
  const Context& context = folder.context;
  KADENZA_CO_TRY(const auto opened,
                 co_await context.referenced_songs.open(folder.file(path), folder.settings.owner,
                                                        context.clock.now() + kHashTimeout));
  const auto now = co_await core::run_on(
      context.disk, [&] { return rules::scanning::regular_file_stamp(folder.absolute(path)); });
  if (now != stamp)
    co_return core::fail(Errc::kConflict, core::message("folder_file_unsettled", "it is being written"));
  co_return opened->audio();
}

Task<Result<void>> forget_references(FolderState& folder, std::string path, KnownFile file,
                                     core::Digest kept) {
  const auto held = file_on_disk(file);
  if (file.deleted || !held || held->audio == kept) co_return Result<void>();
  folder.unheld.erase(path);
  co_return co_await folder.context.referenced_songs.forget(folder.file(path), held->audio,
                                                            folder.context.deadline());
}

bool is_listed_elsewhere(const rules::ingest::KnownFiles& known, const std::string& path,
                         const library::FileSong& file) {
  return std::ranges::any_of(known.paths_of(file.id), [&](const std::string& other) {
    return other != path && has_hold(other) && needs_hold(*known.find(other), file);
  });
}

Task<Result<void>> mark_lost_files(FolderState& folder,
                                   std::multimap<std::string, library::FileSong> deleted) {
  if (deleted.empty()) co_return Result<void>();
  const Context& context = folder.context;
  const std::vector<library::FileSong> no_songs;
  std::vector<library::FileSong> files;
  files.reserve(deleted.size());
  for (const auto& entry : deleted) files.push_back(entry.second);
  KADENZA_CO_TRY(const auto backup,
                 co_await context.referenced_songs.backup(no_songs, folder.settings.id, std::move(files)));
  std::size_t next = 0;
  for (const auto& entry : deleted) {
    const auto& audio = entry.second.audio;
    if (backup.files[next++].readable_as || context.referenced_songs.is_referenced(audio)) continue;
    // Do not wait for an offline node once for each file.
    const core::Deadline deadline = backup.complete ? context.deadline() : context.clock.now();
    KADENZA_CO_TRY_VOID(co_await context.referenced_songs.forget(folder.file(entry.first), audio, deadline));
  }
  co_return Result<void>();
}

Task<Result<bool>> queue_all_holds(FolderState& folder) {
  const Context& context = folder.context;
  const auto listed_now =
      co_await file_lists::listed_folders(context.documents, context.clock.now() + kListRetry.first);
  const FolderSettings& settings = folder.settings;
  if (listed_now) {
    const auto entry = std::ranges::find(*listed_now, settings.id, &file_lists::ListedFolder::id);
    if (entry == listed_now->end()) {
      // Another node has forgotten the folder. Its files must not leave the trash while no restore can find
      // it.
      file_lists::ListedFolder own{settings.id,    context.node,   settings.path,
                                   settings.owner, settings.epoch, context.self};
      KADENZA_CO_TRY(const auto latest, co_await latest_reader(context, own, context.deadline()));
      if (latest.epoch > own.epoch) co_return false;
      KADENZA_CO_TRY_VOID(
          co_await file_lists::list_folder(context.documents, std::move(own), context.deadline()));
    } else if (entry->epoch > settings.epoch) {
      // No scan has noticed the takeover yet. As the files' source again, this node would not back them up.
      co_return false;
    }
  }
  std::set<std::string> images;
  std::multimap<std::string, library::FileSong> deleted;
  std::vector<library::FileSong> only_in_backup;
  // Stream the saved entries, so that an unchanged folder need not load its list into memory.
  file_lists::FileVisitor note = [&](const std::string& path, const KnownFile& file) {
    const auto held = held_file(file);
    if (held && has_hold(path) && (file.deleted || file.suspect)) only_in_backup.push_back(*held);
    if (held && file.deleted) deleted.emplace(path_of_key(path), *held);
    if (file.deleted) return;
    queue_work(folder, path, file);
    if (!held && !file.songs.empty() && file.gap == KnownFile::Gap::kNone) images.insert(path);
  };
  KADENZA_CO_TRY_VOID(co_await folder.list.save());
  KADENZA_CO_TRY(const bool complete, co_await file_lists::visit_files(context.documents, folder.settings.id,
                                                                       std::move(note), context.deadline()));
  if (!images.empty()) KADENZA_CO_TRY_VOID(co_await folder.list.load());
  for (const std::string& path : images) {
    const KnownFile* listed = folder.list->known().find(path);
    if (listed == nullptr || listed->deleted) continue;
    KnownFile image = *listed;
    const auto hash = co_await hash_file(folder, path, image.stamp);
    if (!hash && hash.error().code != Errc::kTooLarge) continue;  // a scan will read it
    if (!hash) image.gap = KnownFile::Gap::kTooLarge;
    image.hash = hash.value_or(core::Digest());
    list_file(folder, path, std::move(image), context.clock.wall_now());
  }
  KADENZA_CO_TRY_VOID(co_await folder.list.save());
  KADENZA_CO_TRY_VOID(co_await keep_forgotten_files(folder, std::move(only_in_backup)));
  KADENZA_CO_TRY_VOID(co_await mark_lost_files(folder, std::move(deleted)));
  co_return complete;
}

Task<Result<void>> keep_offline_folder(FolderState& folder, bool is_listed) {
  const Context& context = folder.context;
  const FolderSettings& settings = folder.settings;
  // Without its epoch, which only a scan may record.
  file_lists::ListedFolder own{settings.id, context.node, settings.path, settings.owner, 0, context.self};
  KADENZA_CO_TRY(const auto latest, co_await latest_reader(context, own, context.deadline()));
  if (latest.epoch != settings.epoch) co_return Result<void>();
  std::vector<library::FileSong> files;
  std::multimap<std::string, library::FileSong> deleted;
  file_lists::FileVisitor note = [&](const std::string& path, const KnownFile& file) {
    if (has_hold(path)) std::ranges::copy(holds_of(file), std::back_inserter(files));
    if (const auto held = held_file(file); held && file.deleted) deleted.emplace(path_of_key(path), *held);
  };
  KADENZA_CO_TRY_VOID(
      co_await file_lists::visit_files(context.documents, settings.id, std::move(note), context.deadline()));
  if (!is_listed && !files.empty()) {
    own.epoch = settings.epoch;
    KADENZA_CO_TRY_VOID(co_await file_lists::list_folder(context.documents, own, context.deadline()));
  }
  KADENZA_CO_TRY_VOID(co_await keep_forgotten_files(folder, std::move(files)));
  co_return co_await mark_lost_files(folder, std::move(deleted));
}

Task<Result<void>> take_holds(FolderState& folder) {
  const Context& context = folder.context;
  std::vector<std::pair<std::string, library::FileSong>> files;
  for (; !folder.unheld.empty() && files.size() < kHoldsAtOnce; folder.unheld.erase(folder.unheld.begin()))
    files.emplace_back(*folder.unheld.begin());
  Result<void> outcome;
  listeners::IndexedJob take = [&](std::size_t index) -> Task<Result<void>> {
    if (folder.stopping) co_return core::fail(Errc::kCancelled);
    auto held =
        co_await context.referenced_songs.hold(folder.settings.id, folder.file(files[index].first),
                                               files[index].second, context.clock.now() + kHashTimeout);
    if (!held) outcome = std::move(held);
    co_return Result<void>();
  };
  KADENZA_CO_TRY_VOID(co_await listeners::in_parallel(files.size(), std::move(take)));
  KADENZA_CO_TRY_VOID(co_await context.referenced_songs.flush());
  co_return outcome;
}

Task<void> hold_before_overwrite(FolderState& folder, std::string path, core::Digest now) {
  const KnownFile* entry = folder.list->known().find(path);
  if (entry == nullptr || entry->deleted || entry->songs.empty() || !folder.unheld.contains(path)) co_return;
  const auto earlier = held_file(*entry);
  if (earlier && earlier->audio != now)
    (void)co_await folder.context.referenced_songs.keep(folder.settings.id, *earlier);
}

Task<void> hold_listed_files(const Context& context) {
  const auto marker = context.directory / "held";
  std::error_code ignored;
  bool done =
      co_await core::run_on(context.blocking, [&] { return std::filesystem::exists(marker, ignored); });
  for (auto delay = kListRetry.first; !done; delay = kListRetry.next(delay)) {
    const auto folders = co_await hold_all_lists(context);
    done = folders.has_value();
    if (!done) co_await context.timers.sleep_until(context.clock.now() + delay);
    if (folders.value_or(0) == 0) continue;
    (void)co_await core::run_on(context.blocking, [&] {
      std::filesystem::create_directory(context.directory, ignored);
      return core::replace_file(marker, "", 0600);
    });  // without it, the next start looks again
  }
  context.on_held();
}

}  // namespace kadenza::services::folders
