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

namespace kadenza::interface {

struct RescueRequest {
  std::vector<std::string> disks;  ///< audio folders, data folders, or directories directly above them
  std::optional<core::WallTime> at;
  bool all_versions = false;
};

struct RescuePlan {
  std::vector<std::filesystem::path> roots;         ///< the audio folders on the disks
  std::multimap<core::Digest, std::string> copies;  ///< the files on the disks
  std::vector<RestoredFile> files;                  ///< to write; a folder's current ones may have no copy
  std::uint64_t versions_left = 0;  ///< overwritten ones whose audio or bytes are in none of `files`
  std::uint64_t damaged_lines = 0;
  std::vector<core::Error> errors;  ///< of the parts of the disks that cannot be read
};

/// Decides what a rescue writes where (docs/reference/backup-rules.md). Blocking. kNotFound if one of the
/// disks has no audio folder.
core::Result<RescuePlan> plan_rescue(const RescueRequest& request, const StoredSongs& stored_songs);

}  // namespace kadenza::interface
