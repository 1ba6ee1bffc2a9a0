// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/restore/restored_files.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/blocking.hpp"
#include "rules/scanning/file_status.hpp"
#include "services/folders/status/coverage.hpp"
#include "services/listeners/parallel.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;
using rules::ingest::FileStamp;

bool is_restored_version(const FileStamp& listed, const FileStamp& on_disk) {
  constexpr std::uint64_t kFatResolutionNs = 2'000'000'000;
  const auto [earlier, later] = std::minmax(listed.modified_ns, on_disk.modified_ns);
  return listed.size == on_disk.size && later - earlier <= kFatResolutionNs;
}

std::vector<std::pair<std::string, FileStamp>> present_entries(SharedFileList& list) {
  std::vector<std::pair<std::string, FileStamp>> entries;
  for (const auto& [path, file] : list->known().files()) {
    if (!file.deleted && !path.ends_with('/')) entries.emplace_back(path, file.stamp);
  }
  return entries;
}

}  // namespace

void leave_to_restore(ScanProgress& scan) {
  Walk& walk = scan.walk;
  std::erase_if(walk.changed, [&scan](const auto& directory) {
    bool has_news = false;
    for (const WalkedFile& file : directory.second) {
      const auto* known = scan.folder.list->known().find(file.seen.path);
      if (known != nullptr && (!known->deleted || is_restored_version(known->stamp, file.seen.stamp))) {
        scan.skipped.insert(file.seen.path);
      } else {
        has_news = has_news || file.changed;
      }
    }
    return !has_news;
  });
  std::erase_if(walk.structure.directories, [&walk](const auto& directory) {
    return directory.first.empty() || !walk.changed.contains(directory.first);
  });
  walk.structure.gone_files.clear();
  walk.structure.gone_directories.clear();
  walk.empty_directories.clear();
  walk.unreachable.insert("");  // so that nothing counts as gone
}

Task<std::vector<std::string>> unwritten_files(FolderState& folder) {
  co_return co_await core::run_on(folder.context.disk, [&folder, entries = present_entries(folder.list)] {
    std::vector<std::string> absent;
    for (const auto& entry : entries) {
      if (!rules::scanning::regular_file_stamp(folder.absolute(entry.first))) absent.push_back(entry.first);
    }
    return absent;
  });
}

Task<Result<void>> adopt_restored_files(FolderState& folder, std::vector<std::string> paths,
                                        bool release_copies) {
  const Context& context = folder.context;
  library::ReferencedSongs& songs = context.referenced_songs;
  songs.set_offline(folder.settings.path, false);
  std::vector<library::FileSong> adopted;
  listeners::IndexedJob adopt = [&](std::size_t index) -> Task<Result<void>> {
    const auto* known = folder.list->known().find(paths[index]);
    if (known == nullptr || known->deleted || known->suspect || !held_file(*known)) co_return Result<void>();
    const auto file = *held_file(*known);
    const auto place = folder.file(paths[index]);
    // The scan after the restore retries a file that fails here.
    const auto held =
        co_await songs.hold(folder.settings.id, place, file, context.clock.now() + kFileTimeout);
    if (held) adopted.push_back(file);
    co_return Result<void>();
  };
  KADENZA_CO_TRY_VOID(co_await listeners::in_parallel(paths.size(), std::move(adopt)));
  KADENZA_CO_TRY_VOID(co_await songs.flush());
  if (!release_copies) co_return Result<void>();
  const std::vector<library::FileSong> no_songs;
  KADENZA_CO_TRY(const auto backup, co_await songs.backup(no_songs, folder.settings.id, adopted));
  std::vector<library::FileSong> spare;
  for (std::size_t i = 0; i < adopted.size(); ++i) {
    if (backup.files[i].stored_here && backup.files[i].copies > 0) spare.push_back(adopted[i]);
  }
  KADENZA_CO_TRY_VOID(co_await songs.release_duplicates(std::move(spare), folder.settings.owner, false));
  co_return Result<void>();
}

Task<bool> has_listed_files(const Context& context, SharedFileList& list, std::string root) {
  constexpr std::size_t kSampleFiles = 64;
  co_return co_await core::run_on(context.disk, [&root, entries = present_entries(list)] {
    int lead = 0;
    for (std::size_t i = 0; i < entries.size(); i += entries.size() / kSampleFiles + 1) {
      const auto stamp = rules::scanning::regular_file_stamp(root + '/' + entries[i].first);
      lead += stamp && stamp->size == entries[i].second.size ? 1 : -1;
    }
    return lead > 0;
  });
}

}  // namespace kadenza::services::folders
