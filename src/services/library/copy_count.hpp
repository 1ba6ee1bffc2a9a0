// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/song.hpp"
#include "services/library/health_check.hpp"

/// Counts the copies of a file from inventories that the caller has fetched from the nodes. Does no I/O.
namespace kadenza::services::library {

/// The copies of one row's file. Nodes are indexes into the inventories that were counted.
struct CopyCount {
  std::vector<std::size_t> stored;      ///< nodes that can read it from their own store
  std::vector<std::size_t> referenced;  ///< nodes that can read it only from a library folder
  std::vector<std::size_t> unreadable;  ///< nodes that were not counted, or whose reference is offline
  /// A node or a disk that may have a copy cannot be read now. Unreachable is not lost.
  bool unreachable = false;

  /// Several nodes may refer to one file on a shared mount, so all references are one copy.
  std::size_t readable() const { return stored.size() + (referenced.empty() ? 0 : 1); }
  /// The nodes whose removal may lose the file: the only one that can read it or, if none can, all that may
  /// have it.
  std::vector<std::size_t> last_holders() const;
};

/// How many readable copies the file of a song or hold has, and where. Health, doctor, folder status, drain
/// and the removal of a member all count with this. Pure.
CopyCount count_copies(const core::Song& row, std::span<const NodeInventory> nodes);
/// The same for a file that several rows name, by their copy_fingerprint(). Each node counts once.
CopyCount count_copies(std::span<const std::uint64_t> fingerprints, std::span<const NodeInventory> nodes);

}  // namespace kadenza::services::library
