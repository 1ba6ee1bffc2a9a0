// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/scanning/scan_progress.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "core/blocking.hpp"
#include "core/log.hpp"
#include "rules/ingest/text.hpp"
#include "rules/scanning/file_status.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/scanning/backup_rules.hpp"
#include "services/folders/scanning/file_reader.hpp"
#include "services/folders/status/coverage.hpp"

namespace kadenza::services::folders {
namespace {

using core::Errc;
using core::Result;
using core::Task;
using rules::ingest::KnownFile;

/// A file that is open for writing, such as a finished torrent, is read when it has been unchanged this long.
constexpr auto kOpenFileTimeout = std::chrono::minutes(10);
constexpr std::uint64_t kReadingUnitsMax = 16;

}  // namespace

bool is_lasting(const core::Error& error) {
  constexpr std::array kCodes{Errc::kUnsupportedMedia, Errc::kDamagedMedia, Errc::kMissingTags,
                              Errc::kInvalidArgument};
  return std::ranges::contains(kCodes, error.code);
}

bool is_about_the_file(const core::Error& error) {
  return is_lasting(error) || error.code == Errc::kTooLarge || error.code == Errc::kForbidden;
}

Task<Result<core::Semaphore::Permit>> ScanProgress::start_reading(const SeenFile& file) {
  return reading.acquire(std::chrono::days(7), std::min((file.stamp.size >> 20U) + 1, kReadingUnitsMax));
}

bool ScanProgress::is_settled(const SeenFile& file) const {
  const auto path = folder.absolute(file.path);
  if (rules::scanning::regular_file_stamp(path) != file.stamp) return false;
  // A file server's clock may be wrong, and NFS refuses leases.
  if (is_within(file.path, walk.remote)) return true;
  const auto age =
      folder.context.clock.wall_now().time_since_epoch() - std::chrono::nanoseconds(file.stamp.changed_ns);
  return std::chrono::abs(age) > kOpenFileTimeout ||
         !rules::scanning::has_writer(path).value_or(folder.watcher.is_open(file.path));
}

void ScanProgress::record(SeenFile file, const core::Error& error) {
  // A file that is too large or unreadable may be accepted after a change of settings.
  file.result = is_lasting(error) ? SeenFile::Result::kRefused : SeenFile::Result::kRetry;
  file.reason = error.detail.empty() ? core::Message(std::string(core::to_string(error.code))) : error.detail;
  if (error.code == Errc::kMissingTags) untagged.insert(file.path);
  if (is_about_the_file(error)) {
    ++folder.counts.refused;
  } else {
    note_read_error(folder, file, error);
    failure = {error.code, core::message("folder_file_failed", "{} will be retried: {}",
                                         display_path(file.path), file.reason)};
  }
  (has_audio_name(file.path) ? refused : results.files).push_back(std::move(file));
}

void ScanProgress::note_new_song(const core::UploadOutcome& outcome, const SeenFile& file) {
  const core::WallTime modified(std::chrono::milliseconds(file.stamp.modified_ns / 1'000'000));
  if (outcome.added && walk.is_first() && time - modified > std::chrono::hours(1))
    dates.push_back({outcome.song.id, modified});
}

void ScanProgress::record_unsettled(SeenFile file) {
  ++folder.counts.unsettled;
  unsettled.emplace(rules::ingest::folder_of(file.path));
  file.result = SeenFile::Result::kRetry;
  file.reason = core::message("folder_file_unsettled", "it is being written");
  results.files.push_back(std::move(file));
}

Task<Result<void>> ScanProgress::retire(std::string path, KnownFile successor) {
  const auto bytes = file_on_disk(successor).value_or(library::FileSong()).audio;
  std::optional<KnownFile> old;
  if (const auto* known = folder.list->known().find(path)) old = *known;
  if (old) KADENZA_CO_TRY_VOID(co_await forget_references(folder, path, *old, bytes));
  // Damage without a good copy stays flagged until the file changes or its owner accepts it.
  auto flag = old ? old->suspect : std::nullopt;
  if (const auto admitted = folder.admitted.extract(path)) flag = admitted.mapped();
  if (flag && !flag->has_good_copy && (successor.is_empty() ? flag->stamp.size == 0 : flag->hash == bytes))
    successor.suspect = flag;
  if (untagged.contains(path) && !successor.suspect) successor.tagging = KnownFile::Tagging::kUntagged;
  list_file(folder, path, successor, time);
  if (!old) co_return Result<void>();
  auto displaced = *old;
  displaced.deleted = true;
  displaced.suspect.reset();
  std::erase_if(displaced.songs, [this](const core::FileIdentity& was) {
    return !std::ranges::all_of(folder.list->known().paths_of(was.song), is_original);
  });
  if (!displaced.songs.empty())
    folder.list->put(displaced_key(path, displaced.songs.front().song), displaced);
  old->until = time;
  file_lists::Version replaced{path, std::move(*old)};
  if (!replaced.file.suspect) co_return co_await supersede(folder, std::move(replaced), std::move(path));
  replaced_suspects.push_back(std::move(replaced));
  co_return Result<void>();
}

Task<Result<void>> ScanProgress::mark_deleted(std::string path) {
  const auto* known = folder.list->known().find(path);
  if (known == nullptr || known->deleted) co_return Result<void>();
  auto file = *known;
  KADENZA_CO_TRY_VOID(co_await forget_references(folder, path, file));
  file.deleted = true;
  // Without bytes to recognise it by, a moved file would be restored in both places.
  if (file.songs.empty() && !held_file(file)) {
    folder.list.erase(path, time);
  } else {
    folder.list.put(path, std::move(file), time);
  }
  co_return Result<void>();
}

Task<Result<void>> ScanProgress::checkpoint() {
  const auto changes = std::exchange(results, {});
  if (!dates.empty()) {
    const auto dated = co_await folder.context.library.editor()->set_dates_added(
        std::exchange(dates, {}), owner, false, folder.context.deadline());
    if (!dated)
      core::log::info("{}: some songs count as added today: {}", folder.settings.path, dated.error().detail);
  }
  KADENZA_CO_TRY_VOID(co_await folder.context.referenced_songs.flush());
  KADENZA_CO_TRY_VOID(co_await folder.list.save());
  co_return co_await core::run_on(folder.context.blocking,
                                  [this, &changes] { return folder.cache.apply(changes); });
}

}  // namespace kadenza::services::folders
