// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/attic/rescue_plan.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <iterator>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <string_view>
#include <system_error>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/holds.hpp"
#include "core/relative_path.hpp"
#include "core/text.hpp"
#include "interface/export/file_names.hpp"
#include "interface/i18n.hpp"
#include "rules/journal/journal.hpp"

namespace kadenza::interface {
namespace {

namespace journal = rules::journal;

/// The versions of one folder that have had each path, the last one first.
using PathVersions = std::map<std::string, std::vector<journal::Version>>;

/// Where a data folder lies below the root of a system disk, of a home partition, or of either's Btrfs
/// subvolumes.
constexpr auto kDataFolderPlaces = std::to_array<std::string_view>(
    {"var/lib/kadenza/node", "var/lib/docker/volumes/*/_data/node", "root/.local/share/kadenza",
     "home/*/.local/share/kadenza", "*/.local/share/kadenza", ".local/share/kadenza"});

/// The existing directories that match `pattern`, in which `*` is any one name.
std::vector<std::filesystem::path> directories_matching(const std::filesystem::path& top,
                                                        const std::filesystem::path& pattern) {
  std::vector found{top};
  for (const auto& name : pattern) {
    std::vector<std::filesystem::path> below;
    for (const auto& directory : found) {
      std::error_code error;
      if (name != "*") {
        below.push_back(directory / name);
        continue;
      }
      std::filesystem::directory_iterator entry(directory, error);
      for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error))
        below.push_back(*entry);
    }
    // A link on another machine's disk would lead to this machine's files.
    std::erase_if(below, [](const std::filesystem::path& path) {
      std::error_code error;
      return !is_directory(symlink_status(path, error));
    });
    found = std::move(below);
  }
  return found;
}

/// A folder that the disks have journals of.
struct JournalledFolder {
  std::string name;  ///< of its directory in the target
  std::vector<journal::About> journals;
};

class RescuePlanner {
 public:
  explicit RescuePlanner(const RescueRequest& request) : request_(request) {}

  core::Result<RescuePlan> run(const StoredSongs& stored_songs) {
    for (const std::string& disk : request_.disks) KADENZA_TRY_VOID(add_disk(disk));
    auto folders = list_folders();
    if (!request_.folder.empty()) KADENZA_TRY_VOID(select_folder(folders));
    for (const auto& [id, folder] : folders) add_folder(id, folder);
    if (request_.at && plan_.files.empty() && plan_.complete_since.empty())
      plan_.errors.push_back(
          {core::Errc::kNotFound, tr("These disks have no folder with files of that date.")});
    if (request_.folder.empty()) add_unnamed(stored_songs);
    return std::move(plan_);
  }

 private:
  using Folders = std::map<std::string, JournalledFolder>;  ///< by id

  Folders list_folders() {
    Folders folders;
    for (const auto& root : plan_.roots) {
      const auto found = journal::list(root);
      if (!found) plan_.errors.push_back(found.error());
      for (const auto& about : found.value_or(std::vector<journal::About>()))
        folders[about.id].journals.push_back(about);
    }
    std::multiset<std::string> names;
    for (auto& [id, folder] : folders) {
      const journal::About& about = folder.journals.front();
      const auto name = about.node + '-' + std::filesystem::path(about.root).filename().string();
      folder.name = about.root.empty() ? id : portable_name(valid_utf8(name));
      names.insert(folder.name);
    }
    for (auto& [id, folder] : folders) {
      if (names.count(folder.name) > 1) folder.name += '-' + id;
    }
    return folders;
  }

  core::Result<void> select_folder(Folders& folders) const {
    std::vector<std::string> names;
    for (const auto& entry : folders) names.push_back(entry.second.name);
    std::erase_if(folders, [&wanted = request_.folder](const auto& entry) {
      const auto& path = entry.second.journals.front().root;
      return wanted != entry.first && wanted != entry.second.name && wanted != path && wanted != path + '/';
    });
    if (!folders.empty()) return {};
    return core::fail(core::Errc::kNotFound,
                      trf("These disks have no folder “{}”. Leave --folder out, or give one of these: {}",
                          printable(request_.folder), fmt::to_string(fmt::join(names, ", "))));
  }

  std::vector<std::filesystem::path> entries(const std::filesystem::path& directory) {
    std::vector<std::filesystem::path> all;
    std::error_code error;
    std::filesystem::directory_iterator entry(directory, error);
    for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error))
      all.push_back(*entry);
    if (error && error != std::errc::no_such_file_or_directory && error != std::errc::not_a_directory)
      plan_.errors.push_back({core::Errc::kInternal, trf("Cannot list {}: {}. You may need sudo.",
                                                         directory.string(), error.message())});
    return all;
  }

  bool add_root(const std::filesystem::path& folder) {
    for (const auto& root : {folder, folder / "blobs"}) {
      if (std::error_code error; !is_directory(root / "objects", error)) continue;
      plan_.roots.push_back(root);
      plan_.locks.emplace_back(root / journal::kAtticDirectory);
      auto directories = entries(root / "objects");
      std::ranges::move(entries(root / journal::kAtticDirectory), std::back_inserter(directories));
      directories.push_back(root / "quarantine");
      for (const auto& directory : directories) {
        for (const auto& file : entries(directory)) {
          if (const auto hash = core::Digest::parse(file.stem().string())) plan_.copies.emplace(*hash, file);
        }
      }
      return true;
    }
    return false;
  }

  core::Result<void> add_disk(const std::string& disk) {
    if (add_root(disk) ||
        std::ranges::count_if(entries(disk), [this](const auto& below) { return add_root(below); }) > 0)
      return {};
    std::set<std::filesystem::path> data_folders;
    for (const std::filesystem::path top : {"", "*"}) {
      for (const std::string_view place : kDataFolderPlaces)
        std::ranges::move(directories_matching(disk, top / place),
                          std::inserter(data_folders, data_folders.end()));
      if (!data_folders.empty()) break;  // the second round would also find snapshots
    }
    const auto before = plan_.roots.size();
    std::filesystem::path elsewhere;
    for (const auto& data : data_folders) {
      std::error_code no_link;
      const auto audio = read_symlink(data / "blobs", no_link);
      if (!add_root(no_link ? data : disk / audio.relative_path()) && !no_link) elsewhere = audio;
    }
    if (!elsewhere.empty()) {
      const core::Error hint{
          core::Errc::kNotFound,
          trf("The node on {} kept its audio on another disk, at {}. Mount that disk, and give it instead.",
              printable(disk), printable(elsewhere.string()))};
      // Another data folder may be that of a first try. Another disk may be the one that is meant.
      const bool is_only_disk = request_.disks.size() == 1;
      if (plan_.roots.size() == before || (is_only_disk && plan_.copies.empty()))
        return std::unexpected(hint);
      if (is_only_disk) plan_.errors.push_back(hint);
    }
    if (plan_.roots.size() > before) return {};
    return core::fail(core::Errc::kNotFound, trf("{} has no stored music that this user can read. Give a "
                                                 "node's data folder, or the folder that has "
                                                 "“objects” in it. You may need sudo.",
                                                 printable(disk)));
  }

  PathVersions read_folder(const std::string& id) {
    std::vector<std::filesystem::path> files;
    for (const auto& root : plan_.roots) {
      const auto file = journal::file_of(root, id);
      const auto read = journal::read_lines(file, [](const auto&) {});
      read ? files.push_back(file) : plan_.errors.push_back(read.error());
    }
    PathVersions paths;
    const auto read = journal::read_versions(files, [&](const journal::Version& version) {
      named_.insert(version.hash);
      if (version.since <= time() || version.is_current_at(time())) paths[version.path].push_back(version);
    });
    if (!read) plan_.errors.push_back(read.error());
    if (read) plan_.damaged_lines += read->damaged;
    for (auto& path : paths) {
      std::ranges::sort(path.second, std::greater(), [this](const journal::Version& version) {
        return std::tuple(version.is_current_at(time()), version.until != journal::kNeverCurrent,
                          version.rank());
      });
    }
    return paths;
  }

  void add_folder(const std::string& id, const JournalledFolder& folder) {
    const std::string& name = folder.name;
    const auto paths = read_folder(id);
    const auto first = plan_.files.size();
    if (request_.at) note_gaps(folder, !paths.empty());
    std::set<std::uint64_t> present;
    for (const auto& [path, versions] : paths) {
      if (!versions.front().is_current_at(time())) continue;
      add(name, path, versions.front());
      if (has_copy(versions.front())) present.insert(versions.front().content_key());
    }
    if (!request_.at) add_deleted(name + ".deleted", paths, present);
    for (const auto& [path, versions] : paths) {
      for (const auto& version : versions) {
        if (!has_copy(version) || written_.contains(version.hash)) continue;
        if (request_.all_versions) {
          add(name + ".versions", core::path_with_hash(path, version.hash), version);
        } else if (!request_.at && contents_.insert(version.content_key()).second) {
          ++plan_.versions_left;
        }
      }
    }
    note_earlier_versions(name, paths, first);
  }

  /// A journal forgets a version some time after its bytes have gone. `existed`: it knows files of the date.
  void note_gaps(const JournalledFolder& folder, bool existed) {
    const auto since = journal::incomplete_before(folder.journals, time());
    const auto had_begun = [this](const journal::About& about) { return about.began <= time(); };
    if (since && (existed || std::ranges::any_of(folder.journals, had_begun)))
      plan_.complete_since[folder.name] = *since;
  }

  /// The folder's files begin at `first` in the plan.
  void note_earlier_versions(const std::string& name, const PathVersions& paths, std::size_t first) {
    std::map<core::Digest, std::string> places;
    for (const RestoredFile& file : plan_.files | std::views::drop(first)) {
      if (plan_.copies.contains(file.hash)) places.emplace(file.hash, file.path);
    }
    std::map<std::uint64_t, std::string> by_audio;  // a tagger may have moved the file too
    for (const auto& version : paths | std::views::values | std::views::join) {
      if (places.contains(version.hash)) by_audio.emplace(version.content_key(), places.at(version.hash));
    }
    for (const auto& [path, versions] : paths) {
      const auto& current = versions.front();
      if (!current.is_current_at(time())) continue;
      const auto is_stored = [&](const auto& one) { return one.hash != current.hash && has_copy(one); };
      const auto same_audio = by_audio.find(current.content_key());
      const auto same_path = std::ranges::find_if(
          versions, [&](const auto& one) { return is_stored(one) && places.contains(one.hash); });
      const auto place = std::filesystem::path(name) / path;
      if (same_path != versions.end()) {
        plan_.earlier[place] = places.at(same_path->hash);
      } else if (same_audio != by_audio.end() && !has_copy(current)) {
        plan_.earlier[place] = same_audio->second;
      } else if (std::ranges::any_of(versions, is_stored)) {
        plan_.earlier[place] = "";
      }
    }
  }

  /// Also the last stored version of a file whose current one is lacking. It leaves out a directory whose
  /// files have all moved, since a renamed collection would take twice its size.
  void add_deleted(const std::string& name, const PathVersions& paths,
                   const std::set<std::uint64_t>& present) {
    std::map<std::filesystem::path, std::vector<const journal::Version*>> directories;
    for (const auto& [path, versions] : paths) {
      const auto last =
          std::ranges::find_if(versions, [this](const auto& version) { return has_copy(version); });
      if (last != versions.end() && !last->is_open())
        directories[std::filesystem::path(path).parent_path()].push_back(&*last);
    }
    for (const auto& [directory, versions] : directories) {
      if (std::ranges::all_of(versions,
                              [&](const auto* one) { return present.contains(one->content_key()); }))
        continue;
      for (const auto* version : versions) {
        const auto below = paths.lower_bound(version->path + '/');
        const bool is_directory_too = below != paths.end() && below->first.starts_with(version->path + '/');
        add(name, is_directory_too ? core::path_with_hash(version->path, version->hash) : version->path,
            *version);
      }
    }
  }

  /// Uploads, and whatever else no journal names, except the library's covers and lyrics.
  void add_unnamed(const StoredSongs& stored_songs) {
    std::map<core::Digest, std::string> uploads;
    const auto note = [&](const core::Song& song) {
      if (song.cover) named_.insert(*song.cover);
      if (song.attachment && !core::Hold::of(song)) named_.insert(song.audio);
      if (song.attachment || named_.contains(song.audio)) return;
      const core::Tags& tags = song.tags;
      uploads[song.audio] = fmt::format(
          "uploads/{}/{}/{}.{}", portable_name(tags.album_artist.empty() ? tags.artist : tags.album_artist),
          portable_name(tags.album),
          portable_name(tags.track > 0 ? fmt::format("{:02} {}", tags.track, tags.title) : tags.title),
          core::file_extension(song.properties.format));
    };
    for (const auto& root : plan_.roots) {
      if (const auto read = stored_songs(root, note); !read) plan_.errors.push_back(read.error());
    }
    std::set<std::string> taken;
    for (const auto& [hash, file] : plan_.copies) {
      if (!named_.insert(hash).second) continue;
      const auto& path = uploads.try_emplace(hash, "unnamed/" + hash.text()).first->second;
      std::error_code error;
      const auto size = std::filesystem::file_size(file, error);
      plan_.files.push_back(
          {taken.insert(core::lower_ascii(path)).second ? path : core::path_with_hash(path, hash),
           error ? 1 : size, hash});
    }
  }

  core::WallTime time() const { return request_.at.value_or(core::WallTime::max()); }
  bool has_copy(const journal::Version& version) const { return plan_.copies.contains(version.hash); }

  void add(const std::string& name, const std::string& path, const journal::Version& version) {
    written_.insert(version.hash);
    if (has_copy(version)) contents_.insert(version.content_key());
    plan_.files.push_back(
        {name + '/' + path, version.size, version.hash, static_cast<std::int64_t>(version.modified_ns)});
  }

  const RescueRequest& request_;
  RescuePlan plan_;
  std::set<core::Digest> named_, written_;
  std::set<std::uint64_t> contents_;  ///< written, or counted as left
};

}  // namespace

core::Result<RescuePlan> plan_rescue(const RescueRequest& request, const StoredSongs& stored_songs) {
  return RescuePlanner(request).run(stored_songs);
}

}  // namespace kadenza::interface
