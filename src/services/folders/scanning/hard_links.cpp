// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/scanning/hard_links.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/blocking.hpp"
#include "rules/scanning/file_status.hpp"
#include "services/folders/status/coverage.hpp"

namespace kadenza::services::folders {

core::Task<void> note_hard_links(ScanProgress& scan) {
  FolderState& folder = scan.folder;
  const auto& known = folder.list->known();
  const auto key_of = [](const rules::ingest::KnownFile& file) {
    const auto held = held_file(file);
    return held && !file.deleted && !file.suspect
               ? DeferredFiles::key_of(held->audio) ^ file.stamp.modified_ns
               : 0;
  };
  std::vector<std::uint64_t> keys;
  keys.reserve(known.files().size());
  for (const auto& entry : known.files()) keys.push_back(key_of(entry.second));
  std::ranges::sort(keys);
  std::map<std::string, std::uint64_t> inodes;
  for (const auto& [path, file] : known.files()) {
    const auto key = key_of(file);
    if (key != 0 && file.inode == 0 && std::ranges::equal_range(keys, key).size() > 1 &&
        !is_within(path, scan.walk.unreachable))
      inodes.try_emplace(path);
  }
  if (inodes.empty()) co_return;
  co_await core::run_on(folder.context.disk, [&] {
    for (auto& [path, inode] : inodes) inode = rules::scanning::file_status(folder.absolute(path)).inode;
  });
  for (const auto& [path, inode] : inodes) {
    if (known.find(path) == nullptr) continue;
    auto file = *known.find(path);
    file.inode = inode;
    folder.list->put(path, std::move(file));
  }
}

}  // namespace kadenza::services::folders
