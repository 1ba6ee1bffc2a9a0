// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <set>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/network.hpp"

namespace kadenza::services::library {

/// What the scrub remembers across restarts. A time of zero means never.
struct ScrubState {
  /// Records are read in the order of the first two bytes of their ids, which a song shares with its holds.
  static constexpr std::uint32_t kPrefixes = 1U << 16U;
  static constexpr std::size_t kCorruptMax = 1000;

  std::uint32_t next = 0;        ///< the first prefix that this pass has not finished
  std::uint32_t slices_due = 0;  ///< a slice is one day's part of the prefixes
  core::WallTime scheduled{};    ///< when slices last became due
  core::WallTime pass_began{};
  core::WallTime verified_since{};  ///< the start of the last pass that skipped nothing
  std::uint64_t skipped = 0;        ///< files that could not be read in this pass
  std::uint64_t last_skipped = 0;   ///< likewise in the pass before
  std::set<core::SongId> corrupt = {};

  friend bool operator==(const ScrubState&, const ScrubState&) = default;
};

struct ScrubStatus {
  double progress = 0;  ///< of the current pass; 1 between passes
  core::WallTime verified_since{};
  std::uint64_t skipped = 0;            ///< in the last pass
  std::uint64_t bytes = 0, passes = 0;  ///< since the node started
  core::WallTime last_corruption{};     ///< of a stored copy, likewise

  void copy_to(core::RepairState& repair) const {
    repair.scrub_progress = progress;
    repair.scrubbed_bytes = bytes;
    repair.scrub_passes = passes;
  }
};

/// A missing or invalid file gives the initial state. Both calls block.
ScrubState load_scrub_state(const std::filesystem::path& file);
core::Result<void> save_scrub_state(const std::filesystem::path& file, const ScrubState& state);

}  // namespace kadenza::services::library
