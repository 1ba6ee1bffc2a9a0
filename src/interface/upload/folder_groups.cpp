// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/folder_groups.hpp"

#include <algorithm>
#include <set>
#include <unordered_map>

#include "core/ingest/file_roles.hpp"
#include "core/ingest/text.hpp"

namespace kadenza::interface {
namespace {

constexpr std::size_t kGroupAudioMax = 2000, kGroupSidecarsMax = 6000;

/// Remembers the last folder, because the rule is a regular expression and files come sorted.
class AlbumFolders {
 public:
  std::string_view of(std::string_view path) {
    if (core::ingest::folder_of(path) != folder_) {
      folder_ = core::ingest::folder_of(path);
      album_folder_ = core::ingest::album_folder_of(path);
    }
    return album_folder_;
  }

 private:
  std::string_view folder_, album_folder_;
};

/// Each part gets the sidecars that are named after its files first, then those that are no lyrics.
void split_group(const FolderGroup& whole, std::vector<FolderGroup>& groups) {
  for (std::size_t first = 0; first < whole.audio.size(); first += kGroupAudioMax) {
    const auto audio =
        std::span(whole.audio).subspan(first, std::min(kGroupAudioMax, whole.audio.size() - first));
    FolderGroup part{whole.folder, {audio.begin(), audio.end()}, whole.sidecars};
    std::set<std::string_view> stems;
    for (const UploadFile* file : audio) stems.insert(core::ingest::stem_of(file->path));
    const auto is_own = [&stems](const UploadFile* file) {
      return stems.contains(core::ingest::stem_of(file->path));
    };
    std::erase_if(part.sidecars, [&](const UploadFile* file) {
      return !is_own(file) && core::ingest::role_of(file->path) == core::ingest::FileRole::kLyrics;
    });
    std::ranges::stable_partition(part.sidecars, is_own);
    part.sidecars.resize(std::min(part.sidecars.size(), kGroupSidecarsMax));
    groups.push_back(std::move(part));
  }
}

}  // namespace

std::vector<FolderGroup> group_by_folder(std::span<const UploadFile> audio,
                                         std::span<const UploadFile> sidecars) {
  std::vector<FolderGroup> folders;
  std::unordered_map<std::string_view, std::size_t> index;
  AlbumFolders album_folders;
  for (const UploadFile& file : audio) {
    const auto folder = album_folders.of(file.path);
    const auto [entry, is_new] = index.try_emplace(folder, folders.size());
    if (is_new) folders.push_back({folder, {}, {}});
    folders[entry->second].audio.push_back(&file);
  }
  for (const UploadFile& file : sidecars) {
    if (const auto entry = index.find(album_folders.of(file.path)); entry != index.end())
      folders[entry->second].sidecars.push_back(&file);
  }
  std::vector<FolderGroup> groups;
  for (FolderGroup& group : folders) {
    std::ranges::sort(group.sidecars, {}, &UploadFile::path);
    if (group.audio.size() > kGroupAudioMax || group.sidecars.size() > kGroupSidecarsMax) {
      split_group(group, groups);
    } else {
      groups.push_back(std::move(group));
    }
  }
  return groups;
}

}  // namespace kadenza::interface
