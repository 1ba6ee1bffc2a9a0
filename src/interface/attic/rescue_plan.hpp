// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "interface/attic/rescue_command.hpp"
#include "interface/folder/restore_target.hpp"
#include "rules/journal/attic_lock.hpp"

namespace kadenza::interface {

struct RescueRequest {
  std::vector<std::string>
      disks;  ///< audio or data folders, directories directly above them, or system disks
  std::optional<core::WallTime> at;
  bool all_versions = false;
  std::string folder = {};  ///< only this one: its id, its path or NODE-FOLDER
};

struct RescuePlan {
  std::vector<std::filesystem::path> roots;         ///< the audio folders on the disks
  std::multimap<core::Digest, std::string> copies;  ///< the files on the disks
  std::vector<RestoredFile> files;                  ///< to write; a folder's current ones may have no copy
  /// Where an earlier version of a file goes. Empty if the disks have one that is left out.
  std::map<std::string, std::string> earlier;
  std::map<std::string, core::WallTime> complete_since;  ///< of the folders that may lack files of the date
  std::vector<rules::journal::AtticLock> locks;          ///< so that a running node evicts none of `copies`
  std::uint64_t versions_left = 0;  ///< overwritten ones whose audio or bytes are in none of `files`
  std::uint64_t damaged_lines = 0;
  std::vector<core::Error> errors;  ///< of the parts of the disks that cannot be read
};

/// Decides what a rescue writes where (docs/reference/backup-rules.md). Blocking. kNotFound if one of the
/// disks has no audio folder, or none has the requested folder.
core::Result<RescuePlan> plan_rescue(const RescueRequest& request, const StoredSongs& stored_songs);

}  // namespace kadenza::interface
