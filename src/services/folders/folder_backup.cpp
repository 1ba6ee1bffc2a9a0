// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/folder_backup.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

#include "core/song_editor.hpp"
#include "services/folders/coverage.hpp"
#include "services/listeners/parallel.hpp"

namespace kadenza::services::folders {
namespace {

constexpr std::size_t kPrunedSongsListedMax = 1000, kPruneWarningsMax = 10;
constexpr auto kBackupReadTimeout = std::chrono::minutes(10);
constexpr auto kSurveyLifetime = std::chrono::minutes(5);

/// A read waits for offline nodes until its deadline, so a restore must know which songs not to ask for.
core::Task<core::Result<void>> find_unreadable(const Context& context, SharedFileList& list) {
  std::vector<library::FileSong> songs;
  for (const auto& [path, file] : list->known().files()) {
    if (!file.songs.empty()) songs.push_back({file.songs.front().song, file.songs.front().file});
  }
  KADENZA_CO_TRY(const auto backup, co_await context.in_place.backup(songs));
  auto& unreadable = list.unreadable();
  unreadable.songs.clear();
  for (std::size_t i = 0; i < songs.size(); ++i) {
    if (!backup.songs[i].readable) unreadable.songs.insert(songs[i].id);
  }
  unreadable.valid_until = context.clock.now() + kSurveyLifetime;
  co_return core::Result<void>();
}

}  // namespace

core::Task<core::Result<std::vector<BackupFile>>> backup_page(const Context& context, SharedFileList& list,
                                                              std::string after) {
  if (after.empty() || context.clock.now() > list.unreadable().valid_until)
    KADENZA_CO_TRY_VOID(co_await find_unreadable(context, list));
  std::vector<BackupFile> files;
  core::LookupRequest lookup;
  const auto& known = list->known().files();
  for (auto entry = known.upper_bound(after); entry != known.end() && files.size() < kBackupPageFiles;
       ++entry) {
    if (is_displaced(entry->first) || entry->second.songs.empty()) continue;
    files.push_back({entry->first, entry->second, std::nullopt, std::nullopt});
    lookup.songs.push_back(entry->second.songs.front().song);
  }
  KADENZA_CO_TRY(auto found, co_await context.library.lookup(std::move(lookup), context.deadline()));
  // Replicas still have the previous file of a retag that was lost before they copied it.
  std::vector<bool> readable(files.size(), true);
  listeners::IndexedJob find_previous = [&](std::size_t i) -> core::Task<core::Result<void>> {
    auto& song = found.songs[i];
    readable[i] = !song || !list.unreadable().songs.contains(song->id);
    if (readable[i] || song->generation == 0) co_return core::Result<void>();
    auto playable = co_await context.library.song(song->id, context.deadline());
    readable[i] = playable && playable->audio != song->audio;
    if (readable[i]) song = std::move(*playable);
    co_return core::Result<void>();
  };
  KADENZA_CO_TRY_VOID(co_await listeners::in_parallel(files.size(), std::move(find_previous)));
  for (std::size_t i = 0; i < files.size(); ++i) {
    auto& song = found.songs[i];
    if (is_cue_image(files[i].file)) {
      files[i].unavailable = core::message(
          "folder_restore_image", "A CUE image is stored as separate tracks. “kadenza export” writes those.");
    } else if (!song) {
      files[i].unavailable =
          core::message("folder_restore_no_song",
                        "Its song was removed, or this node has not received the catalogue "
                        "yet. Restore the song, or try again later.");
    } else if (!readable[i]) {
      files[i].unavailable = core::message(
          "folder_restore_no_copy",
          "No online node has a copy. If a node or disk is offline, restore again when it is back.");
    } else if (song->audio != files[i].file.songs.front().file) {
      files[i].unavailable =
          core::message("folder_restore_other_rip", "Only another rip of this song is stored.");
      files[i].other_rip = std::move(song);
    }
  }
  co_return files;
}

core::Task<core::Result<std::vector<std::uint8_t>>> read_backup(const Context& context, core::SongId song,
                                                                core::Digest audio, core::ByteRange range) {
  const auto deadline = context.clock.now() + kBackupReadTimeout;
  range.length = std::min(range.length, kBackupReadBytesMax);
  KADENZA_CO_TRY(const auto stream, co_await context.library.open(song, audio, range, context.deadline()));
  std::vector<std::uint8_t> bytes(range.length);
  std::size_t filled = 0;
  while (filled < bytes.size()) {
    const auto count = co_await stream->read(std::span(bytes).subspan(filled), deadline);
    if (!count && filled == 0) co_return std::unexpected(count.error());
    if (!count || *count == 0) break;
    filled += *count;
  }
  bytes.resize(filled);
  co_return bytes;
}

core::Task<core::Result<Pruned>> prune_list(const Context& context, SharedFileList& list,
                                            PruneRequest request) {
  const auto is_present = [&](const core::SongId& song) {
    if (request.in_other_folders.contains(song)) return true;
    const auto exists = [&](const std::string& path) { return !list->known().find(path)->deleted; };
    return !request.whole_folder && std::ranges::any_of(list->known().paths_of(song), exists);
  };
  std::vector<std::string> paths;
  std::vector<library::FileSong> songs;
  for (const auto& [path, file] : list->known().files()) {
    if (!file.deleted && !request.whole_folder) continue;
    paths.push_back(path);
    for (const core::FileIdentity& song : file.songs) songs.push_back({song.song, song.file});
  }
  KADENZA_CO_TRY(const auto backup, co_await context.in_place.backup(songs));

  Pruned pruned;
  std::set<core::SongId> seen, kept;
  const auto keep = [&](const core::Song& song, const core::Message& why) {
    kept.insert(song.id);
    if (pruned.warnings.size() < kPruneWarningsMax)
      pruned.warnings.push_back(core::message("folder_prune_failed", "“{}” stays: {}", song.tags.title, why));
  };
  listeners::IndexedJob prune = [&](std::size_t index) -> core::Task<core::Result<void>> {
    const auto& state = backup.songs[index];
    const auto id = songs[index].id;
    if (state.removed || !state.exact || !seen.insert(id).second) co_return core::Result<void>();
    core::LookupRequest lookup;
    lookup.songs.push_back(id);
    KADENZA_CO_TRY(auto found, co_await context.library.lookup(std::move(lookup), context.deadline()));
    auto& song = found.songs.front();
    if (!song) co_return core::Result<void>();
    const bool is_lost = song->missing && backup.complete && state.copies == 0 && !state.stored_here;
    if (is_present(id) || (!is_lost && !request.with_copies)) {
      // With --all, the file is forgotten although its song stays for another folder.
      if (!request.with_copies) kept.insert(id);
      if (!is_present(id)) ++pruned.kept;
      co_return core::Result<void>();
    }
    // The folder's account may be an admin, who could remove what a friend has uploaded.
    if (!is_lost && !song->owner.empty() && song->owner != core::owner_key(request.owner)) {
      keep(*song,
           core::message("folder_prune_not_owned", "another account added it. Remove it in the player."));
      co_return core::Result<void>();
    }
    if (!request.dry_run) {
      core::Correction removal{id, core::Correction::Remove(), request.owner};
      const auto removed = co_await context.library.editor()->correct(std::move(removal), context.deadline());
      if (!removed && removed.error().code != core::Errc::kNotFound) {
        keep(*song, removed.error().detail);
        co_return core::Result<void>();
      }
    }
    ++pruned.removed;
    if (pruned.songs.size() < kPrunedSongsListedMax) pruned.songs.push_back(std::move(*song));
    co_return core::Result<void>();
  };
  KADENZA_CO_TRY_VOID(co_await listeners::in_parallel(songs.size(), std::move(prune)));
  if (request.dry_run) co_return pruned;

  for (const std::string& path : paths) {
    const auto* file = list->known().find(path);
    const auto is_kept = [&kept](const core::FileIdentity& song) { return kept.contains(song.song); };
    if (file == nullptr || (!file->deleted && !request.whole_folder)) continue;
    if (std::ranges::none_of(file->songs, is_kept)) list->erase(path);
  }
  KADENZA_CO_TRY_VOID(co_await list.save());
  co_return pruned;
}

}  // namespace kadenza::services::folders
