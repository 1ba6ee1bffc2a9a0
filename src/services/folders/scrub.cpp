// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/scrub.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "core/blocking.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/scan_progress.hpp"

namespace kadenza::services::folders {

using core::Result;
using core::Task;
using rules::ingest::KnownFile;

Task<Result<std::vector<std::string>>> scrub_folder(FolderState& folder, std::chrono::milliseconds period) {
  constexpr std::int64_t kSlices = 64, kSlicesAtOnce = 8;
  const Context& context = folder.context;
  auto read = [&folder] { return folder.cache.scrubbed_until(); };
  KADENZA_CO_TRY(const auto until, co_await core::run_on(context.blocking, std::move(read)));
  const auto slice = std::max(period / kSlices, std::chrono::milliseconds(1));
  const auto current = context.clock.wall_now().time_since_epoch() / slice;
  auto first = until == core::WallTime() ? current : std::min(until.time_since_epoch() / slice, current);
  // Whole periods are skipped, so that a node which seldom runs still comes to every slice in turn.
  if (first < current) first += (current - first - 1) / kSlices * kSlices;
  const auto count = std::min(current - first, kSlicesAtOnce);

  std::map<std::string, core::Digest> due;
  file_lists::FileVisitor note = [&](const std::string& path, const KnownFile& file) {
    const auto held = file_on_disk(file);
    if (file.deleted || !held || file.gap != KnownFile::Gap::kNone || folder.postponed.contains(path)) return;
    if ((held->audio.bytes[0] + kSlices - first % kSlices) % kSlices < count) due[path] = held->audio;
  };
  if (count > 0)
    KADENZA_CO_TRY_VOID(co_await file_lists::visit_files(context.documents, folder.settings.id,
                                                         std::move(note), context.deadline()));
  std::vector<std::string> changed;
  for (const auto& file : due) {
    const auto began = context.clock.now();
    auto opened = co_await context.referenced_songs.open(folder.file(file.first), folder.settings.owner,
                                                         began + kFileTimeout);
    if (!opened || std::exchange(*opened, nullptr)->audio() != file.second) changed.push_back(file.first);
    co_await context.timers.sleep_until(context.clock.now() + (context.clock.now() - began));
  }
  const core::WallTime reached((first + count) * slice);
  auto write = [&] { return folder.cache.set_scrubbed_until(reached); };
  if (reached != until) KADENZA_CO_TRY_VOID(co_await core::run_on(context.blocking, std::move(write)));
  co_return changed;
}

Task<std::vector<std::string>> files_of_restored_songs(FolderState& folder) {
  std::vector<std::string> paths;
  const auto waiting = folder.changed_while_removed;
  for (const auto& file : waiting) {
    core::LookupRequest lookup;
    lookup.songs.push_back(file.second);
    const auto found = co_await folder.context.library.lookup(std::move(lookup), folder.context.deadline());
    if (!found || !found->songs.front()) continue;
    folder.changed_while_removed.erase(file.first);
    paths.push_back(file.first);
  }
  co_return paths;
}

}  // namespace kadenza::services::folders
