// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/scanning/lost_references.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/blocking.hpp"
#include "core/log.hpp"
#include "rules/ingest/text.hpp"
#include "services/folders/status/coverage.hpp"

namespace kadenza::services::folders {

core::Task<core::Result<bool>> queue_unreferenced_files(FolderState& folder) {
  constexpr std::size_t kSongsPerLookup = 500;
  const Context& context = folder.context;
  KADENZA_CO_TRY(const auto directories,
                 co_await core::run_on(context.blocking, [&folder] { return folder.cache.directories(); }));
  if (directories.empty()) co_return true;
  // Stream the saved entries, so that an unchanged folder need not load its list into memory.
  std::map<std::string, core::FileIdentity> unreferenced;
  file_lists::FileVisitor note = [&](const std::string& path, const rules::ingest::KnownFile& known) {
    unreferenced.erase(path);
    if (!known.deleted && !known.songs.empty() && !is_cue_image(known) &&
        !context.referenced_songs.is_referenced(known.songs.front().file))
      unreferenced.emplace(path, known.songs.front());
  };
  KADENZA_CO_TRY(const bool complete, co_await file_lists::visit_files(context.documents, folder.settings.id,
                                                                       std::move(note), context.deadline()));
  if (unreferenced.empty()) co_return complete;
  auto read = [&]() -> core::Result<std::vector<SeenFile>> {
    std::set<std::string> parents;
    for (const auto& entry : unreferenced) parents.emplace(rules::ingest::folder_of(entry.first));
    std::vector<SeenFile> found;
    for (const std::string& parent : parents) {
      auto files = folder.cache.files_in(parent);
      if (!files) return std::unexpected(files.error());
      for (SeenFile& file : *files) {
        if (file.result == SeenFile::Result::kSong && unreferenced.contains(file.path))
          found.push_back(std::move(file));
      }
    }
    return found;
  };
  KADENZA_CO_TRY(const auto seen, co_await core::run_on(context.blocking, std::move(read)));
  const auto identity = [&](std::size_t index) { return unreferenced.at(seen[index].path); };
  ScanCache::Changes changes;
  for (std::size_t first = 0; first < seen.size(); first += kSongsPerLookup) {
    const auto end = std::min(seen.size(), first + kSongsPerLookup);
    core::LookupRequest lookup;
    lookup.best_effort = true;
    for (auto i = first; i < end; ++i) lookup.songs.push_back(identity(i).song);
    KADENZA_CO_TRY(const auto found, co_await context.library.lookup(std::move(lookup), context.deadline()));
    for (auto i = first; i < end; ++i) {
      const auto& song = found.songs[i - first];
      if (!song || song->audio != identity(i).file) continue;  // another rip has no reference
      changes.files.push_back({seen[i].path, seen[i].stamp, SeenFile::Result::kRetry, 0,
                               core::message("folder_file_queued", "it will be read again")});
    }
  }
  if (changes.files.empty()) co_return complete;
  core::log::warn("{}: references.log lacks {} files, which are read again", folder.settings.path,
                  changes.files.size());
  KADENZA_CO_TRY_VOID(co_await core::run_on(context.blocking, [&] { return folder.cache.apply(changes); }));
  co_return complete;
}

}  // namespace kadenza::services::folders
