// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/attic/rescue_plan.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <system_error>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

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

class RescuePlanner {
 public:
  explicit RescuePlanner(const RescueRequest& request) : request_(request) {}

  core::Result<RescuePlan> run(const StoredSongs& stored_songs) {
    for (const std::string& disk : request_.disks) KADENZA_TRY_VOID(add_disk(disk));
    std::map<std::string, std::string> names;  // by id
    for (const auto& root : plan_.roots) {
      const auto found = journal::list(root);
      if (!found) plan_.errors.push_back(found.error());
      for (const auto& about : found.value_or(std::vector<journal::About>())) {
        const auto name = about.node + '-' + std::filesystem::path(about.root).filename().string();
        names.emplace(about.id, about.root.empty() ? about.id : portable_name(valid_utf8(name)));
      }
    }
    for (const auto& folder : names) {
      const auto has_name = [&folder](const auto& other) { return other.second == folder.second; };
      add_folder(folder.first,
                 folder.second + (std::ranges::count_if(names, has_name) > 1 ? '-' + folder.first : ""));
    }
    add_unnamed(stored_songs);
    return std::move(plan_);
  }

 private:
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

  void add_folder(const std::string& id, const std::string& name) {
    const auto paths = read_folder(id);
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
