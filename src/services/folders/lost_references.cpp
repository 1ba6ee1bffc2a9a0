// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/lost_references.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "core/blocking.hpp"
#include "core/log.hpp"
#include "services/folders/coverage.hpp"

namespace kadenza::services::folders {

core::Task<core::Result<bool>> queue_unreferenced_files(FolderState& folder) {
  constexpr std::size_t kSongsPerLookup = 500;
  const Context& context = folder.context;
  auto read = [&folder] { return folder.cache.files_with(SeenFile::Result::kSong); };
  KADENZA_CO_TRY(auto seen, co_await core::run_on(context.blocking, std::move(read)));
  if (seen.empty()) co_return true;
  // Not the folder's own list, which an unchanged folder need not keep in memory.
  SharedFileList list(context, folder.settings.id);
  KADENZA_CO_TRY_VOID(co_await list.load());
  std::erase_if(seen, [&](const SeenFile& file) {
    const auto* known = list->known().find(file.path);
    return known == nullptr || known->deleted || known->songs.empty() || is_cue_image(*known) ||
           context.in_place.is_referenced(known->songs.front().file);
  });
  const auto identity = [&](std::size_t index) {
    return list->known().find(seen[index].path)->songs.front();
  };
  ScanCache::Changes changes;
  for (std::size_t first = 0; first < seen.size(); first += kSongsPerLookup) {
    const auto end = std::min(seen.size(), first + kSongsPerLookup);
    core::LookupRequest lookup;
    for (auto i = first; i < end; ++i) lookup.songs.push_back(identity(i).song);
    KADENZA_CO_TRY(const auto found, co_await context.library.lookup(std::move(lookup), context.deadline()));
    for (auto i = first; i < end; ++i) {
      const auto& song = found.songs[i - first];
      if (!song || song->audio != identity(i).file) continue;  // another rip has no reference
      changes.files.push_back({seen[i].path, seen[i].stamp, SeenFile::Result::kRetry, 0,
                               core::message("folder_file_queued", "it will be read again")});
    }
  }
  if (changes.files.empty()) co_return list.is_complete();
  core::log::warn("{}: references.log lacks {} files, which are read again", folder.settings.path,
                  changes.files.size());
  auto write = [&] { return folder.cache.apply(changes); };
  KADENZA_CO_TRY_VOID(co_await core::run_on(context.blocking, std::move(write)));
  co_return list.is_complete();
}

}  // namespace kadenza::services::folders
