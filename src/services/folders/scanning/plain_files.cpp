// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/scanning/plain_files.hpp"

#include <cstddef>
#include <optional>
#include <utility>

#include "core/blocking.hpp"
#include "core/song_editor.hpp"
#include "rules/ingest/name_rules.hpp"
#include "rules/ingest/text.hpp"
#include "services/folders/scanning/backup_rules.hpp"
#include "services/folders/scanning/disc_images.hpp"
#include "services/folders/scanning/file_reader.hpp"
#include "services/folders/status/coverage.hpp"
#include "services/listeners/parallel.hpp"

namespace kadenza::services::folders {
namespace {

using core::Errc;
using core::Result;
using core::Task;
using rules::ingest::KnownFile;

/// Notes in the list that a file cannot be backed up, so that a restore can name it. An earlier version
/// stays.
void list_gap(ScanProgress& scan, const SeenFile& file, KnownFile::Gap gap) {
  KnownFile entry{.stamp = file.stamp};
  if (const auto* known = scan.folder.list->known().find(file.path);
      known != nullptr && (held_file(*known) || !known->songs.empty())) {
    if (known->stamp.size == file.stamp.size && known->stamp.modified_ns == file.stamp.modified_ns) return;
    entry = *known;
    entry.deleted = false;
  }
  entry.gap = gap;
  scan.folder.list.put(file.path, std::move(entry), scan.time);
}

/// A file that is not `wanted` is only checked for damage.
Task<Result<std::optional<rules::ingest::Damage>>> list_plain_file(ScanProgress& scan, SeenFile file,
                                                                   bool wanted) {
  FolderState& folder = scan.folder;
  // Filing is retried by every scan, which must not hash the file each time.
  if (const auto* listed = folder.list->known().find(file.path);
      file.needs_retry() && listed != nullptr && listed->stamp == file.stamp && held_file(*listed) &&
      !listed->deleted && !listed->suspect && listed->gap == KnownFile::Gap::kNone)
    co_return std::nullopt;
  KADENZA_CO_TRY(const auto slot, co_await scan.start_reading(file));
  KADENZA_CO_TRY(auto checked, co_await scan.damage.open(folder, file, core::owner_key(scan.owner)));
  const auto hash = std::exchange(checked.opened, nullptr)->audio();
  const bool settled = co_await core::run_on(folder.context.disk, [&] { return scan.is_settled(file); });
  if (!settled)
    co_return core::fail(Errc::kConflict, core::message("folder_file_unsettled", "it is being written"));

  const auto* known = folder.list->known().find(file.path);
  const bool is_same = known != nullptr && held_file(*known).value_or(library::FileSong()).audio == hash;
  KnownFile entry{
      .stamp = file.stamp, .hash = file.stamp.size > 0 ? hash : core::Digest(), .audio = checked.audio};
  if (checked.suspect) {
    entry = std::move(*checked.suspect);
  } else if (is_same && !known->songs.empty()) {  // refused for its tags or its neighbours, so its songs stay
    entry.songs = known->songs;
    entry.duration = known->duration;
    entry.hash = known->hash;
  } else if (!wanted) {
    KADENZA_CO_TRY_VOID(co_await scan.mark_deleted(file.path));
    co_return std::nullopt;
  }
  if (!is_same) folder.new_bytes += file.stamp.size;
  KADENZA_CO_TRY_VOID(co_await scan.retire(file.path, entry));
  co_return entry.suspect;
}

/// The disc images that are music. A listed one that was rewritten stays so, since damage may hide what it
/// is.
Task<PathSet> music_images(ScanProgress& scan) {
  FolderState& folder = scan.folder;
  if (!folder.settings.disc_images || !folder.settings.companions) co_return PathSet();
  auto images = co_await core::run_on(folder.context.disk,
                                      [&scan] { return find_disc_images(scan.folder, scan.walk); });
  for (const auto& [directory, walked] : scan.walk.changed) {
    for (const WalkedFile& file : walked) {
      const auto* known =
          has_disc_image_name(file.seen.path) ? folder.list->known().find(file.seen.path) : nullptr;
      if (known != nullptr && !known->deleted && (known->suspect || known->stamp != file.seen.stamp))
        images.insert(file.seen.path);
    }
  }
  co_return images;
}

/// The changed files that were not imported as songs, plus previously excluded files that are now near music.
Task<Result<std::vector<SeenFile>>> plain_candidates(ScanProgress& scan, const MusicDirectories& music,
                                                     const PathSet& images) {
  std::vector<SeenFile> files;
  PathSet changed;
  bool has_audio = !images.empty();
  for (const auto& [directory, walked] : scan.walk.changed) {
    for (const WalkedFile& file : walked) {
      const std::string& path = file.seen.path;
      if (!file.changed || scan.skipped.contains(path)) continue;
      has_audio = has_audio || has_audio_name(path);
      if (!has_audio_name(path) || is_hidden_path(path)) {
        changed.insert(path);
        files.push_back(file.seen);
      } else if (!is_song_path(path)) {
        scan.record(file.seen, {Errc::kUnsupportedMedia,
                                core::message("folder_format_unsupported", "the format {} is not supported",
                                              display_path(rules::ingest::lower_extension(path)))});
      }
    }
  }
  for (SeenFile& file : std::exchange(scan.refused, {})) files.push_back(std::move(file));
  if (!has_audio) co_return files;
  KADENZA_CO_TRY(auto left_out, co_await core::run_on(scan.folder.context.blocking, [&scan] {
                   return scan.folder.cache.files_with(SeenFile::Result::kOther);
                 }));
  for (SeenFile& file : left_out) {
    if (!changed.contains(file.path) && !scan.walk.is_gone(file.path) &&
        !is_within(file.path, scan.walk.unreachable) &&
        (images.contains(file.path) ||
         is_backed_up(scan.folder.settings, file, music.contains(rules::ingest::folder_of(file.path)))))
      files.push_back(std::move(file));
  }
  co_return files;
}

void list_empty_directories(ScanProgress& scan, const MusicDirectories& music) {
  const FolderSettings& settings = scan.folder.settings;
  for (const std::string& directory : scan.walk.empty_directories) {
    const auto parent = rules::ingest::folder_of(directory);
    if (settings.companions && (settings.all_files || parent.empty() || music.contains(parent)))
      scan.folder.list.put(directory + '/', {}, scan.time);
  }
}

}  // namespace

Task<Result<std::vector<SeenFile>>> list_plain_files(ScanProgress& scan) {
  FolderState& folder = scan.folder;
  const auto images = co_await music_images(scan);
  MusicDirectories music;
  for (const auto& [path, file] : folder.list->known().files()) {
    const bool is_image = folder.settings.disc_images && has_disc_image_name(path) &&
                          !scan.walk.changed.contains(rules::ingest::folder_of(path));
    if (!file.deleted && (is_image || has_audio_name(path))) music.note(path);
  }
  for (const auto& [directory, walked] : scan.walk.changed) {
    for (const WalkedFile& file : walked) {
      if (has_audio_name(file.seen.path) || images.contains(file.seen.path)) music.note(file.seen.path);
    }
  }
  list_empty_directories(scan, music);
  KADENZA_CO_TRY(auto files, co_await plain_candidates(scan, music, images));

  std::vector<SeenFile> troubled;
  listeners::IndexedJob list_one = [&](std::size_t index) -> Task<Result<void>> {
    if (folder.stopping) co_return core::fail(Errc::kCancelled);
    SeenFile& file = files[index];
    const auto* known = folder.list->known().find(file.path);
    const bool is_listed = known != nullptr && !known->deleted;
    const bool is_unfiled = file.needs_retry() && is_song_path(file.path);
    const bool wanted =
        is_unfiled || images.contains(file.path) ||
        is_backed_up(folder.settings, file, music.contains(rules::ingest::folder_of(file.path)));
    Result<std::optional<rules::ingest::Damage>> damage;
    if (wanted || is_listed) damage = co_await list_plain_file(scan, file, wanted);
    if (damage && !*damage) {
      if (is_unfiled) file.result = SeenFile::Result::kUnfiled;
      scan.results.files.push_back(std::move(file));
      co_return Result<void>();
    }
    if (damage && file.result == SeenFile::Result::kRefused) --folder.counts.refused;
    file.result = damage ? SeenFile::Result::kRefused : SeenFile::Result::kRetry;
    file.reason = damage ? damage_reason(**damage) : damage.error().detail;
    if (damage) {
      ++folder.counts.suspect;
      scan.skipped.insert(file.path);  // a playlist keeps its entries
    } else if (const auto code = damage.error().code; code == Errc::kTooLarge) {
      list_gap(scan, file, KnownFile::Gap::kTooLarge);
      file.result = SeenFile::Result::kRefused;
    } else if (code == Errc::kForbidden) {
      list_gap(scan, file, KnownFile::Gap::kUnreadable);
      if (is_listed) file.reason = access_denied_reason();
    } else if (code != Errc::kConflict && code != Errc::kNotFound) {  // after those, the writer causes a scan
      scan.record(file, damage.error());
    }
    troubled.push_back(std::move(file));
    co_return Result<void>();
  };
  KADENZA_CO_TRY_VOID(co_await listeners::in_parallel(files.size(), std::move(list_one)));
  co_return troubled;
}

}  // namespace kadenza::services::folders
