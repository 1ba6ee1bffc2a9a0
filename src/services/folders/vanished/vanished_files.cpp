// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/vanished/vanished_files.hpp"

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
#include "services/folders/changes/audio_proof.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/giving_up/prune.hpp"
#include "services/folders/giving_up/song_uses.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/scanning/backup_rules.hpp"
#include "services/folders/status/coverage.hpp"
#include "services/folders/vanished/moves.hpp"
#include "services/folders/vanished/upgrades.hpp"
#include "services/listeners/parallel.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;
using rules::ingest::KnownFile;

/// New audio files are strays if at least this many have gone for each.
constexpr std::size_t kGonePerStray = 3;

/// Whether a present file has the songs of a displaced entry, which is then needless.
bool has_new_path(const rules::ingest::KnownFiles& known, const KnownFile& displaced) {
  if (displaced.songs.empty()) return false;
  return std::ranges::any_of(known.paths_of(displaced.songs.front().song), [&](const std::string& path) {
    const KnownFile& other = *known.find(path);
    return !other.deleted && std::ranges::all_of(displaced.songs, [&other](const core::FileIdentity& was) {
      return std::ranges::count(other.songs, was.stream, &core::FileIdentity::stream) > 0;
    });
  });
}

/// A target that was retagged while its source still existed may have become another song. The source's song
/// then gets a displaced entry, whose key is added to `orphans`.
Task<Result<void>> apply_move(ScanProgress& scan, Move move, PathSet& orphans) {
  FolderState& folder = scan.folder;
  const auto& known = folder.list->known();
  if (known.find(move.from) == nullptr) co_return Result<void>();
  const file_lists::Version source{move.from, *known.find(move.from)};
  if (is_kept_for_owner(folder, move.from, source.file)) co_return Result<void>();
  bool proved = !held_file(source.file);
  if (!proved) proved = co_await prove_same_audio(folder, move.to, source.file);
  const auto& songs = source.file.songs;
  core::LookupRequest lookup;
  if (songs.size() == 1) lookup.songs.push_back(songs.front().song);
  lookup.best_effort = true;
  KADENZA_CO_TRY(const auto found,
                 co_await folder.context.library.lookup(std::move(lookup), folder.context.deadline()));
  if (!proved || known.find(move.to) == nullptr) co_return Result<void>();
  KnownFile target = *known.find(move.to);
  target.first_seen = std::min(target.arrival(), source.file.arrival());
  const bool has_songs = !target.songs.empty();
  const auto* song = !found.songs.empty() && found.songs.front() ? &*found.songs.front() : nullptr;
  if (song != nullptr && has_songs && target.songs.front().song == song->id &&
      song->audio == songs.front().file && song->audio != target.songs.front().file &&
      !is_listed_elsewhere(known, move.from, {song->id, song->audio})) {
    // As the song's second file, the target has not given it its tags and bytes yet.
    target.applied = song->audio;
    target.songs.front().tags = songs.front().tags;
    folder.reread.insert(move.to);
  }
  folder.list->put(move.to, std::move(target));
  folder.list.erase(move.from, scan.time);
  scan.moved[move.from] = move.to;
  if (!songs.empty() && std::ranges::all_of(known.paths_of(songs.front().song), is_original)) {
    const auto key = displaced_key(move.from, songs.front().song);
    folder.list->put(key, source.file);
    if (has_songs) orphans.insert(key);
  }
  co_return co_await supersede(folder, source, move.to);
}

/// Removes the songs of these displaced entries, whose audio other songs of the folder have.
Task<Result<Pruned>> remove_orphans(ScanProgress& scan, PathSet keys) {
  const Context& context = scan.folder.context;
  PruneRequest request{.folder = scan.folder.settings.id, .owner = scan.owner, .with_copies = true};
  request.only = std::move(keys);
  std::set<std::string> itself{request.folder};
  KADENZA_CO_TRY(request.in_other_folders, co_await songs_of_folders(context, std::move(itself), true));
  co_return co_await prune_list(context, scan.folder.list, std::move(request));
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

bool is_listed(const rules::ingest::KnownFiles& known, const blobs::Reference& reference) {
  const KnownFile* file = known.find(reference.file.path);
  if (file == nullptr || file->deleted) return false;
  return std::ranges::count(holds_of(*file), reference.digest, &library::FileSong::audio) > 0;
}

/// After a crash the file list may lack a version that is referenced. If its file is gone or has changed
/// since, only a failed read reveals the reference. Its song would otherwise wait for that version for good.
Task<Result<void>> forget_unlisted(ScanProgress& scan) {
  FolderState& folder = scan.folder;
  PathSet failed;
  for (const std::string& path : folder.failed) {
    if (is_within(path, scan.walk.scope) && !is_within(path, scan.walk.unreachable)) failed.insert(path);
  }
  if (failed.empty()) co_return Result<void>();
  auto& songs = folder.context.referenced_songs;
  KADENZA_CO_TRY(const auto references, co_await songs.references_in(folder.settings.path));
  for (const auto& reference : references) {
    if (!failed.contains(reference.file.path) || is_listed(folder.list->known(), reference)) continue;
    KADENZA_CO_TRY_VOID(co_await songs.forget(reference.file, reference.digest, folder.context.deadline()));
    KADENZA_CO_TRY(const auto rows, co_await songs.rows_with(reference.digest));
    for (const core::Song& row : rows) {
      const core::FileIdentity gone{.song = row.id, .file = row.audio};
      if (!row.attachment) KADENZA_CO_TRY_VOID(co_await promote_other_rips(scan, gone));
    }
  }
  for (const std::string& path : failed) folder.failed.erase(path);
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
  co_return co_await core::run_on(
      folder.context.disk, [&] { return !rules::scanning::regular_file_stamp(folder.absolute(example)); });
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
  const auto replaced = replaced_files(known);
  listeners::IndexedJob forget = [&](std::size_t index) { return scan.mark_deleted(vanished[index]); };
  KADENZA_CO_TRY_VOID(co_await listeners::in_parallel(vanished.size(), std::move(forget)));
  for (const core::FileIdentity& song : songs) KADENZA_CO_TRY_VOID(co_await promote_other_rips(scan, song));
  KADENZA_CO_TRY_VOID(co_await forget_unlisted(scan));

  KADENZA_CO_TRY_VOID(co_await note_upgrades(folder, scan.time));
  PathSet orphans;
  const auto moves = find_moves(known, scan.time);
  for (const Move& move : moves) KADENZA_CO_TRY_VOID(co_await apply_move(scan, move, orphans));
  follow_moved_upgrades(folder, replaced, scan.moved);
  if (!moves.empty()) KADENZA_CO_TRY_VOID(co_await note_upgrades(folder, scan.time));
  std::vector<std::string> needless;
  for (const auto& [key, file] : known.files()) {
    if (!has_hold(key) && has_new_path(known, file)) needless.push_back(key);
    // Duplicates that are no songs share one reference, which may have gone with another path.
    const auto held = file.deleted || file.gap != KnownFile::Gap::kNone ? std::nullopt : file_on_disk(file);
    if (held && !folder.context.referenced_songs.is_referenced(held->audio)) folder.unheld[key] = *held;
  }
  for (const std::string& key : needless) folder.list.erase(key, scan.time);
  for (const std::string& path : vanished) {
    if (known.find(path) != nullptr && has_audio_name(path)) ++folder.counts.deleted;
  }
  if (!orphans.empty()) {
    const auto removed = co_await remove_orphans(scan, std::move(orphans));
    if (!removed)
      core::log::info("{}: the former songs of moved files stay until the next prune: {}",
                      folder.settings.path, removed.error().detail);
  }
  const auto followed = co_await follow_copies(folder.context, folder.list, std::move(vanished));
  if (!followed)
    core::log::info("{}: stars and playlists follow copied files at the next prune: {}", folder.settings.path,
                    followed.error().detail);
  co_return Result<void>();
}

}  // namespace kadenza::services::folders
