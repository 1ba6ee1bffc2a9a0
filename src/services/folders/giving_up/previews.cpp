// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/giving_up/previews.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/holds.hpp"
#include "rules/ingest/text.hpp"
#include "services/folders/changes/audio_proof.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/scanning/backup_rules.hpp"
#include "services/folders/scanning/file_reader.hpp"
#include "services/folders/status/coverage.hpp"
#include "services/folders/vanished/moves.hpp"
#include "services/folders/vanished/upgrades.hpp"

namespace kadenza::services::folders {
namespace {

/// As far as the folder's own list tells.
core::Loss loss_in_list(const rules::ingest::KnownFiles& known, const std::string& key,
                        const GivenUp& given_up) {
  const auto& file = *known.find(key);
  const auto stays = [&](const std::string& other) {
    const auto& entry = *known.find(other);
    if (given_up.lost.contains(other)) return false;
    return !given_up.keys.contains(other) || (given_up.on_disk && !entry.deleted && !entry.suspect);
  };
  if (!is_recording(path_of_key(key), file)) return core::Loss::kNoAudio;
  const auto has_its_audio = [&](const std::string& twin) {
    return stays(twin) && has_audio_of(*known.find(twin), file);
  };
  if (stays(key) || std::ranges::any_of(twins_of(known, key), has_its_audio)) return core::Loss::kNone;
  const std::string path(path_of_key(key));
  const bool is_replaced =
      known.find(path) != nullptr && std::ranges::any_of(replacements_of(known, path), stays);
  if (!is_replaced) return core::Loss::kLastCopy;
  return is_original(key) ? core::Loss::kEarlierAudio : core::Loss::kReplaced;
}

/// The files that have replaced those at `keys`, and have no copy on another node yet.
core::Task<core::Result<PathSet>> uncopied_replacements(const Context& context, SharedFileList& list,
                                                        const PathSet& keys) {
  std::vector<std::string> paths;
  std::vector<library::FileSong> files;
  for (const auto& [successor, path] : replaced_files(list->known())) {
    if (!keys.contains(path) || keys.contains(successor)) continue;
    paths.push_back(successor);
    files.push_back(held_file(*list->known().find(successor)).value_or(library::FileSong()));
  }
  PathSet uncopied;
  if (files.empty()) co_return uncopied;
  const std::vector<library::FileSong> no_songs;
  KADENZA_CO_TRY(const auto backup,
                 co_await context.referenced_songs.backup(no_songs, list->id(), std::move(files)));
  for (std::size_t i = 0; i < paths.size() && backup.copies_wanted > 0; ++i) {
    if (backup.files[i].copies == 0) uncopied.insert(paths[i]);
  }
  co_return uncopied;
}

}  // namespace

void add_to_preview(core::LossPreview& preview, core::Loss loss, std::string_view key,
                    const library::FileSong& file) {
  const auto path = path_of_key(key);
  const auto album = album_directory(rules::ingest::folder_of(path));
  preview.add(loss, album.empty() ? "." : display_path(album),
              display_path(path.substr(album.empty() ? 0 : album.size() + 1)), file.size, file.audio.text());
}

core::Task<core::Result<core::LossPreview>> preview_of(const Context& context, SharedFileList& list,
                                                       GivenUp given_up) {
  KADENZA_CO_TRY(auto uncopied, co_await uncopied_replacements(context, list, given_up.keys));
  given_up.lost.merge(uncopied);
  const auto keeps_it = [&](const core::Song& row) {
    const auto hold = core::Hold::of(row);
    if (row.missing) return false;
    if (!hold) return !row.hidden() && !given_up.songs.contains(row.id);
    return hold->folder != list->id() && !hold->folder.empty() && core::is_active_hold(row);
  };
  core::LossPreview preview;
  for (const std::string& key : given_up.keys) {
    const auto* file = list->known().find(key);
    const auto held = file != nullptr && has_hold(key) ? held_file(*file) : std::nullopt;
    if (!held) continue;
    auto loss = loss_in_list(list->known(), key, given_up);
    if (loss == core::Loss::kLastCopy) {
      KADENZA_CO_TRY(const auto rows, co_await context.referenced_songs.rows_with(held->audio));
      if (std::ranges::any_of(rows, keeps_it)) loss = core::Loss::kNone;
    }
    add_to_preview(preview, loss, key, *held);
  }
  co_return preview;
}

core::Task<core::Result<core::LossPreview>> preview_spare_copies(FolderState& folder) {
  std::map<core::Digest, std::pair<std::string, library::FileSong>> present;
  for (const auto& [path, file] : folder.list->known().files()) {
    if (const auto held = held_file(file); held && !file.deleted && !file.songs.empty())
      present.try_emplace(held->audio, path, *held);
  }
  std::vector<library::FileSong> files;
  files.reserve(present.size());
  for (const auto& entry : present) files.push_back(entry.second.second);
  KADENZA_CO_TRY(const auto released, co_await folder.context.referenced_songs.release_duplicates(
                                          std::move(files), folder.settings.owner, true));
  core::LossPreview preview;
  for (const core::Digest& file : released.files)
    add_to_preview(preview, core::Loss::kNone, present.at(file).first, present.at(file).second);
  co_return preview;
}

core::Result<void> check_as_shown(const core::LossPreview& preview, const std::string& shown) {
  if (shown.empty() || shown == preview.token()) return {};
  return core::fail(
      core::Errc::kConflict,
      core::message(
          "folder_preview_outdated",
          "Nothing was given up, because the files have changed since they were shown. Look at them again."));
}

}  // namespace kadenza::services::folders
