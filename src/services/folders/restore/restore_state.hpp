// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>

#include "core/clock.hpp"
#include "core/error.hpp"

/// Stores this node's unfinished restores in folders/restores.json (docs/reference/formats/folders.md). The
/// functions that take the directory block.
namespace kadenza::services::folders {

/// A replacing join creates this file. It is deleted once the old node's folders have been inherited.
inline constexpr std::string_view kSuccessorMarker = "successor";
inline constexpr auto kRestoreStallTime = std::chrono::days(1);

/// In every phase, repair leaves the folder's files to the restore.
///
///     kInherited  The replaced node read the folder. Nothing is written or read until a command says so.
///     kCopying    A command writes the folder of an absent node, and this node does not read it.
///     kWriting    This node reads the folder, and its scans take no file for deleted or moved.
///     kWritten    The files are on the disk, and wait for the scan that makes them this node's copies.
///
/// Adding the folder turns the first two into kWriting, which ends when no listed file is absent, or by
/// cancelling. kCopying and kWritten also end after kRestoreStallTime, since the user may only have wanted a
/// copy. The other two then become a problem.
struct Restore {
  enum class Phase : std::uint8_t { kInherited, kCopying, kWriting, kWritten };
  static constexpr std::array<std::string_view, 4> kPhaseNames{"inherited", "copying", "writing", "written"};

  /// What a restore in kWriting began with, which decides when it may end.
  ///
  ///     kLiveFolder   Files that differ from the backup are the owner's edits, and do not keep it open.
  ///     kNewDisk      They do, since they may be older copies.
  ///     kLostMachine  So does an offline node, which may be the only one with the latest file list.
  enum class Origin : std::uint8_t { kLiveFolder, kNewDisk, kLostMachine };
  static constexpr std::array<std::string_view, 3> kOriginNames{"live_folder", "new_disk", "lost_machine"};

  Phase phase = Phase::kInherited;
  std::string path = {};  ///< where the files go
  core::WallTime advanced = {};
  std::uint64_t bytes_left = 0;
  std::uint64_t seconds_left = 0;  ///< 0: unknown
  std::uint64_t unwritten = 0;     ///< the files that were absent when the last command ended
  Origin origin = Origin::kNewDisk;
  std::uint64_t conflicts = 0;  ///< those of `unwritten` in whose place there were other files
  std::string offline = {};     ///< the names of the nodes that it waits for

  bool needs_operator() const { return phase == Phase::kInherited || phase == Phase::kWriting; }
  bool is_stalled(core::WallTime now) const { return std::chrono::abs(now - advanced) > kRestoreStallTime; }
  /// Unattended, it will not go on.
  bool is_stuck(core::WallTime now) const { return unwritten > 0 || !offline.empty() || is_stalled(now); }
};
using RestoresById = std::map<std::string, Restore>;

/// Whether the node has just replaced another or has unfinished restores.
bool has_restores(const std::filesystem::path& directory);
/// kCorrupted if the file cannot be parsed.
core::Result<RestoresById> load_restores(const std::filesystem::path& directory);
core::Result<void> save_restores(const std::filesystem::path& directory, const RestoresById& restores);

/// The state of a restore that needs_operator(), with the next step.
core::Message describe_restore(const std::string& id, const Restore& restore, core::WallTime now);

}  // namespace kadenza::services::folders
