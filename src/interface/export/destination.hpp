// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <map>
#include <set>
#include <string>

#include "core/error.hpp"
#include "core/unique_fd.hpp"
#include "interface/export/track.hpp"

namespace kadenza::interface {

/// The folder of an export. It keeps no state on disk: a song counts as exported when a file under one of its
/// names has its hash. Names are compared ignoring case and Unicode form on every file system, so the result
/// can be copied to any other. Blocking; one owner. Errors are those of write_error().
class ExportDestination {
 public:
  struct Place {
    std::filesystem::path file;
    bool complete = false;  ///< `file` exists and has the song's bytes; otherwise its name is free
    bool renamed = false;   ///< another file has the song's plain name
  };

  /// Creates and locks the folder. kConflict while another export writes to it.
  static core::Result<ExportDestination> open(const std::filesystem::path& root);

  /// Creates the track's folders and picks a file that no other track of this run gets.
  core::Result<Place> place(const ExportTrack& track);

 private:
  struct Folder {
    std::filesystem::path path;
    std::multimap<std::string, std::string> entries;  ///< names by their normalised form
    std::set<std::string> assigned;                   ///< names given to tracks in this run

    bool is_free(const std::string& name) const;
  };

  ExportDestination() = default;
  core::Result<Folder*> read_folder(const std::filesystem::path& path);
  core::Result<Folder*> subfolder(Folder& parent, const std::string& wanted);
  /// The name of an earlier export of the track; empty if there is none.
  static std::string find_copy(const Folder& folder, const ExportTrack& track);

  std::filesystem::path root_;
  core::UniqueFd lock_;
  std::map<std::filesystem::path, Folder> folders_;
};

}  // namespace kadenza::interface
