// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/grouping.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <unordered_map>

#include "core/identity.hpp"
#include "rules/ingest/file_roles.hpp"
#include "rules/ingest/name_rules.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::ingest {
namespace {

using GroupedPaths = std::span<const std::string_view>;

constexpr std::size_t kGroupAudioMax = 2000, kGroupSidecarsMax = 5900, kPicturesAboveMax = 32;

/// Remembers the last folder, because the rules are regular expressions and files come sorted.
class GroupFolders {
 public:
  void look_at(std::string_view path) {
    if (folder_of(path) == folder_) return;
    folder_ = folder_of(path);
    album = album_folder_of(path);
    group = group_folder_of(path);
  }

  std::string_view album, group;

 private:
  std::string_view folder_;
};

/// Each part gets the sidecars that are named after its files first, then those that are no lyrics.
void split_group(const FileGroup& whole, GroupedPaths audio, GroupedPaths sidecars,
                 std::vector<FileGroup>& groups) {
  for (std::size_t first = 0; first < whole.audio.size(); first += kGroupAudioMax) {
    const auto some =
        std::span(whole.audio).subspan(first, std::min(kGroupAudioMax, whole.audio.size() - first));
    FileGroup part{whole.folder, {some.begin(), some.end()}, whole.sidecars};
    std::set<std::string_view> stems;
    for (const std::size_t file : some) stems.insert(stem_of(audio[file]));
    const auto is_own = [&](std::size_t file) { return stems.contains(stem_of(sidecars[file])); };
    std::erase_if(part.sidecars, [&](std::size_t file) {
      return !is_own(file) && role_of(sidecars[file]) == FileRole::kLyrics;
    });
    std::ranges::stable_partition(part.sidecars, is_own);
    part.sidecars.resize(std::min(part.sidecars.size(), kGroupSidecarsMax));
    groups.push_back(std::move(part));
  }
}

/// A text file is lyrics only if it is named like a song. The others are rip logs and notes.
void drop_other_texts(FileGroup& group, GroupedPaths audio, GroupedPaths sidecars) {
  const auto is_text = [&](std::size_t file) { return lower_extension(sidecars[file]) == ".txt"; };
  if (std::ranges::none_of(group.sidecars, is_text)) return;
  std::set<std::string> stems;
  for (const std::size_t file : group.audio) stems.insert(core::normalise(stem_of(audio[file])));
  std::erase_if(group.sidecars, [&](std::size_t file) {
    return is_text(file) && !stems.contains(core::normalise(stem_of(sidecars[file])));
  });
}

/// 0: lossless; 1: it may be; 2: lossy.
int loss_of(std::string_view path) {
  const auto extension = lower_extension(path);
  for (const std::string_view lossless :
       {".flac", ".wav", ".wave", ".aif", ".aiff", ".aifc", ".alac", ".ape", ".wv", ".dsf"}) {
    if (extension == lossless) return 0;
  }
  return extension == ".m4a" || extension == ".mka" || extension == ".oga" ? 1 : 2;
}

}  // namespace

std::vector<FileGroup> group_files(GroupedPaths audio, GroupedPaths sidecars) {
  std::vector<FileGroup> folders;
  std::unordered_map<std::string_view, std::size_t> index;
  GroupFolders place;
  for (std::size_t file = 0; file < audio.size(); ++file) {
    place.look_at(audio[file]);
    const auto [entry, is_new] = index.try_emplace(place.group, folders.size());
    if (is_new) folders.push_back({place.group, {}, {}});
    folders[entry->second].audio.push_back(file);
  }
  std::unordered_map<std::string_view, std::vector<std::size_t>> pictures;
  for (std::size_t file = 0; file < sidecars.size(); ++file) {
    place.look_at(sidecars[file]);
    if (const auto entry = index.find(place.group); entry != index.end())
      folders[entry->second].sidecars.push_back(file);
    if (role_of(sidecars[file]) == FileRole::kPicture) pictures[place.album].push_back(file);
  }
  const auto by_path = [&](std::size_t file) { return sidecars[file]; };
  for (auto& [folder, files] : pictures) std::ranges::sort(files, {}, by_path);

  std::vector<FileGroup> groups;
  for (FileGroup& group : folders) {
    drop_other_texts(group, audio, sidecars);
    auto above = group.folder;
    for (int level = 0; level <= 2; ++level, above = folder_of(above)) {
      const auto found = pictures.find(above);
      if (found == pictures.end()) continue;
      const auto some = std::span(found->second).first(std::min(found->second.size(), kPicturesAboveMax));
      group.sidecars.insert(group.sidecars.end(), some.begin(), some.end());
    }
    std::ranges::sort(group.sidecars, {}, by_path);
    group.sidecars.erase(std::ranges::unique(group.sidecars).begin(), group.sidecars.end());
    if (group.audio.size() > kGroupAudioMax || group.sidecars.size() > kGroupSidecarsMax) {
      split_group(group, audio, sidecars, groups);
    } else {
      groups.push_back(std::move(group));
    }
  }
  std::ranges::stable_sort(groups, {},
                           [&](const FileGroup& group) { return loss_of(audio[group.audio[0]]); });
  return groups;
}

}  // namespace kadenza::rules::ingest
