// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/vanished_files.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/blocking.hpp"
#include "core/log.hpp"
#include "rules/ingest/text.hpp"
#include "rules/scanning/file_status.hpp"
#include "services/folders/backup_rules.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/coverage.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/song_uses.hpp"
#include "services/listeners/parallel.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;
using rules::ingest::KnownFile;

/// New audio files are strays if at least this many have gone for each.
constexpr std::size_t kGonePerStray = 3;

/// Where a deleted file has moved: a present file with the same bytes, or with the same audio if it appeared
/// in the scan in which this one vanished. Any other file is independent, and the deleted one keeps its
/// backup.
std::optional<std::string> moved_to(const ScanProgress& scan, const std::string& path, const KnownFile& file,
                                    bool just_now) {
  const auto& known = scan.folder.list->known();
  const auto held = held_file(file);
  const auto has_its_audio = [&file](const KnownFile& other) {
    return std::ranges::all_of(file.songs, [&other](const core::FileIdentity& was) {
      return std::ranges::find(other.songs, was.stream, &core::FileIdentity::stream) != other.songs.end();
    });
  };
  const auto key = file.songs.empty() ? core::SongId{file.hash.bytes} : file.songs.front().song;
  for (const std::string& candidate : known.paths_of(key)) {
    const auto& other = *known.find(candidate);
    if (other.deleted || !has_its_audio(other)) continue;
    // Under a name such as “.bak”, an overwrite would release it.
    if (is_recording(path, file) && !is_recording(candidate, other)) continue;
    const auto theirs = held_file(other);
    const bool retagged = just_now && scan.listed.contains(candidate);
    if (!held || is_displaced(path) || retagged || (theirs && theirs->audio == held->audio)) return candidate;
  }
  return std::nullopt;
}

/// Has the next scan read the other files of a song whose file is gone, so that one of them can take over.
Task<Result<void>> promote_other_rips(ScanProgress& scan, core::FileIdentity gone) {
  if (scan.folder.context.referenced_songs.is_referenced(gone.file)) co_return Result<void>();
  core::LookupRequest lookup;
  lookup.songs.push_back(gone.song);
  KADENZA_CO_TRY(const auto found, co_await scan.folder.context.library.lookup(
                                       std::move(lookup), scan.folder.context.deadline()));
  if (!found.songs.front() || found.songs.front()->audio != gone.file) co_return Result<void>();
  const auto& known = scan.folder.list->known();
  for (const std::string& path : known.paths_of(gone.song)) {
    const auto& other = *known.find(path);
    if (other.deleted) continue;
    scan.unsettled.emplace(rules::ingest::folder_of(path));
    scan.results.files.push_back({path, other.stamp, SeenFile::Result::kRetry, 0,
                                  core::message("folder_file_queued", "it will be read again")});
  }
  co_return Result<void>();
}

}  // namespace

Task<bool> seems_unmounted(const ScanProgress& scan, bool trust_strays) {
  FolderState& folder = scan.folder;
  if (scan.walk.is_empty() || (trust_strays && scan.walk.has_audio)) co_return false;
  std::multiset<std::pair<std::uint64_t, std::uint64_t>> gone;
  std::string example;
  for (const auto& [path, file] : folder.list->known().files()) {
    if (file.deleted || !is_recording(path, file) || is_within(path, scan.walk.unreachable)) continue;
    if (!scan.walk.is_gone(path)) co_return false;
    gone.emplace(file.stamp.size, file.stamp.modified_ns);
    example = path;
  }
  std::size_t strays = 0;
  for (const auto& [directory, files] : scan.walk.changed) {
    for (const WalkedFile& file : files) {
      if (!is_recording(file.seen.path, {})) continue;
      if (gone.contains({file.seen.stamp.size, file.seen.stamp.modified_ns})) co_return false;
      ++strays;
    }
  }
  if (gone.empty() || strays * kGonePerStray > gone.size()) co_return false;
  auto is_absent = [&] { return !rules::scanning::regular_file_stamp(folder.absolute(example)); };
  co_return co_await core::run_on(folder.context.disk, std::move(is_absent));
}

Task<Result<void>> forget_vanished(ScanProgress& scan) {
  FolderState& folder = scan.folder;
  const auto& known = folder.list->known();
  std::vector<std::string> vanished;
  std::vector<core::FileIdentity> songs;
  for (const auto& [path, file] : known.files()) {
    if (file.deleted || !scan.walk.is_gone(path)) continue;
    vanished.push_back(path);
    if (file.songs.size() == 1) songs.push_back(file.songs.front());
  }
  listeners::IndexedJob forget = [&](std::size_t index) { return scan.mark_deleted(vanished[index]); };
  KADENZA_CO_TRY_VOID(co_await listeners::in_parallel(vanished.size(), std::move(forget)));
  for (const core::FileIdentity& song : songs) KADENZA_CO_TRY_VOID(co_await promote_other_rips(scan, song));

  std::vector<file_lists::Version> deleted;
  for (const auto& [path, file] : known.files()) {
    if (file.deleted && !is_original(path)) deleted.push_back({path, file});
  }
  for (const auto& entry : deleted) {
    const bool just_now = std::ranges::binary_search(vanished, entry.path);
    const auto successor = moved_to(scan, entry.path, entry.file, just_now);
    if (!successor && just_now && has_audio_name(entry.path)) ++folder.counts.deleted;
    if (!successor) continue;
    folder.list.erase(entry.path, scan.time);
    if (is_displaced(entry.path)) continue;
    scan.moved[entry.path] = *successor;
    KADENZA_CO_TRY_VOID(co_await supersede(folder, entry, *successor));
  }
  const auto followed = co_await follow_copies(folder.context, folder.list, std::move(vanished));
  if (!followed)
    core::log::info("{}: stars and playlists follow copied files at the next prune: {}", folder.settings.path,
                    followed.error().detail);
  co_return Result<void>();
}

}  // namespace kadenza::services::folders
