// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/folder_backup.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

#include "services/folders/coverage.hpp"
#include "services/listeners/parallel.hpp"

namespace kadenza::services::folders {
namespace {

constexpr auto kBackupReadTimeout = std::chrono::minutes(10);
constexpr auto kSurveyLifetime = std::chrono::minutes(5);

/// A read waits for offline nodes until its deadline, so a restore must know which songs not to ask for.
core::Task<core::Result<void>> survey_nodes(const Context& context, SharedFileList& list) {
  std::vector<library::FileSong> songs, files;
  for (const auto& [path, file] : list->known().files()) {
    if (!file.songs.empty()) songs.push_back({file.songs.front().song, file.songs.front().file});
    if (const auto held = held_file(file)) files.push_back(*held);
  }
  KADENZA_CO_TRY(const auto backup, co_await context.in_place.backup(songs, list->id(), files));
  auto& survey = list.survey() = {.valid_until = context.clock.now() + kSurveyLifetime};
  for (std::size_t i = 0; i < songs.size(); ++i) {
    if (!backup.songs[i].readable) survey.unreadable_songs.insert(songs[i].id);
  }
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (const auto& row = backup.files[i].readable_as) survey.files.emplace(files[i].audio, *row);
  }
  co_return core::Result<void>();
}

}  // namespace

core::Task<core::Result<std::vector<BackupFile>>> backup_page(const Context& context, SharedFileList& list,
                                                              std::string after) {
  if (after.empty() || context.clock.now() > list.survey().valid_until)
    KADENZA_CO_TRY_VOID(co_await survey_nodes(context, list));
  std::vector<BackupFile> files;
  core::LookupRequest lookup;
  const auto& known = list->known().files();
  for (auto entry = known.upper_bound(after); entry != known.end() && files.size() < kBackupPageFiles;
       ++entry) {
    const auto& file = entry->second;
    auto stored = held_file(file);
    if (!stored && !file.songs.empty()) stored = {file.songs.front().song, file.songs.front().file};
    if (is_displaced(entry->first) || !stored) continue;
    files.push_back({entry->first, file, *stored, std::nullopt, std::nullopt});
    lookup.songs.push_back(stored->id);
  }
  KADENZA_CO_TRY(auto found, co_await context.library.lookup(std::move(lookup), context.deadline()));
  // Replicas still have the previous file of a retag that was lost before they copied it.
  std::vector<bool> readable(files.size(), true);
  listeners::IndexedJob find_previous = [&](std::size_t i) -> core::Task<core::Result<void>> {
    auto& song = found.songs[i];
    readable[i] = !song || !list.survey().unreadable_songs.contains(song->id);
    if (readable[i] || song->generation == 0) co_return core::Result<void>();
    auto playable = co_await context.library.song(song->id, context.deadline());
    readable[i] = playable && playable->audio != song->audio;
    if (readable[i]) song = std::move(*playable);
    co_return core::Result<void>();
  };
  KADENZA_CO_TRY_VOID(co_await listeners::in_parallel(files.size(), std::move(find_previous)));
  for (std::size_t i = 0; i < files.size(); ++i) {
    auto& song = found.songs[i];
    const auto row = list.survey().files.find(files[i].stored.audio);
    if (row != list.survey().files.end() && held_file(files[i].file)) {
      files[i].stored.id = row->second;
    } else if (is_cue_image(files[i].file) && !files[i].file.songs.empty()) {
      files[i].unavailable = core::message(
          "folder_restore_image", "A CUE image is stored as separate tracks. “kadenza export” writes those.");
    } else if (!song && !files[i].file.songs.empty()) {
      files[i].unavailable =
          core::message("folder_restore_no_song",
                        "Its song was removed, or this node has not received the catalogue "
                        "yet. Restore the song, or try again later.");
    } else if (!song || !readable[i]) {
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

}  // namespace kadenza::services::folders
