// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/clock.hpp"
#include "core/ids.hpp"

namespace kadenza::core {

/// Why, when and by whom a file was moved to the trash.
struct Release {
  enum class Cause : std::uint8_t {
    kRemoved,           ///< its song was removed
    kReplaced,          ///< its song was given other audio
    kAlternateRemoved,  ///< it was an alternate
    kOverwritten,       ///< its path in a library folder has a newer version
    kPruned,            ///< it was deleted from a library folder, which was then pruned
    kForgotten,         ///< its library folder was removed with --forget
    kUnlisted,          ///< its song was removed by somebody who did not know this file; never stored
    kRefiled,           ///< it lost a conflict and is now a song of its own; never listed
  };
  /// Stored, and shown in JSON.
  static constexpr std::array<std::string_view, 8> kCauseNames{"removed",     "replaced", "alternate_removed",
                                                               "overwritten", "pruned",   "forgotten",
                                                               "unlisted",    "refiled"};

  /// Why deleting a folder's file loses no recording. Values are stored; never renumber.
  enum class Proof : std::uint8_t {
    kNone = 0,       ///< as in every release by 0.6.0
    kSameAudio = 1,  ///< the successor has its audio
    kAccepted = 2,   ///< its owner gave it up by a command
    kNoAudio = 3,    ///< it is a companion, or the damaged version of a suspect file
  };

  Cause cause = Cause::kRemoved;
  WallTime date{};      ///< zero if unknown
  std::string by = {};  ///< as Song::owner; empty if unknown

  // The remaining members apply only to a file from a library folder.
  std::string host = {};                   ///< the name of the node that released it
  std::optional<NodeId> folder_node = {};  ///< the node that reads the folder
  /// The hold of the newer version. This file does not expire before that one is backed up.
  std::optional<SongId> successor = {};
  std::uint64_t modified_ns = 0;
  std::string path = {};  ///< relative to the folder; any bytes
  Proof proof = Proof::kNone;
  /// The name of the folder's node, if another node has forgotten the folder. Empty before 0.8.0.
  std::string folder_host = {};

  std::string_view cause_name() const { return kCauseNames.at(static_cast<std::size_t>(cause)); }

  friend bool operator==(const Release&, const Release&) = default;
};

}  // namespace kadenza::core
