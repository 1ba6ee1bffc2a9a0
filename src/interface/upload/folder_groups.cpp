// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/folder_groups.hpp"

#include "rules/ingest/grouping.hpp"

namespace kadenza::interface {

std::vector<FolderGroup> group_by_folder(std::span<const UploadFile> audio,
                                         std::span<const UploadFile> sidecars) {
  const auto paths_of = [](std::span<const UploadFile> files) {
    std::vector<std::string_view> paths;
    paths.reserve(files.size());
    for (const UploadFile& file : files) paths.emplace_back(file.path);
    return paths;
  };
  std::vector<FolderGroup> groups;
  for (const auto& found : rules::ingest::group_files(paths_of(audio), paths_of(sidecars))) {
    FolderGroup& group = groups.emplace_back();
    group.folder = found.folder;
    for (const std::size_t file : found.audio) group.audio.push_back(&audio[file]);
    for (const std::size_t file : found.sidecars) group.sidecars.push_back(&sidecars[file]);
  }
  return groups;
}

}  // namespace kadenza::interface
