// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/ids.hpp"

namespace kadenza::core {

/// The state of the disk that holds a node's audio (docs/disks.md). The values are those of node.proto.
enum class DiskState : std::uint8_t { kWorking, kFull, kReadOnly, kMissing, kNotResponding };

inline constexpr std::array<std::string_view, 5> kDiskStateNames{"working", "full", "read_only", "missing",
                                                                 "not_responding"};

constexpr std::string_view name_of(DiskState state) {
  return kDiskStateNames.at(static_cast<std::size_t>(state));
}
constexpr bool is_readable(DiskState state) {
  return state <= DiskState::kReadOnly;
}
/// A full disk is writable: files can be deleted, and small ones may fit.
constexpr bool is_writable(DiskState state) {
  return state <= DiskState::kFull;
}

struct DiskStatus {
  DiskState state = DiskState::kWorking;
  std::uint64_t free_bytes = 0;  ///< for songs: without the reserve, and within the configured capacity
};

struct SongName {
  SongId id;
  std::string title, artist, album;
};

/// A number of songs, and the names of some.
struct SongSet {
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;
  std::vector<SongName> names;  ///< by artist, album and title
};

struct NodeHealth {
  enum class Status : std::uint8_t {
    kOnline,
    kOffline,
    kOutdated,  ///< its release cannot list its songs
  };

  NodeId id;
  std::string name;
  bool stores = true;  ///< false: --no-replicas
  Status status = Status::kOffline;
  std::optional<DiskStatus> disk;  ///< only if it is online
  bool counted = false;            ///< it listed its songs; otherwise the two below are zero
  std::uint64_t songs = 0;
  SongSet only_here;  ///< songs that no other counted node has
};

/// The catalogue checked against the readable copies on online nodes. Removed songs are left out.
struct LibraryHealth {
  std::uint64_t songs = 0;
  std::uint32_t replicas = 1;            ///< copies that each song should have
  std::vector<std::uint64_t> by_copies;  ///< [n] songs have n copies
  /// Songs without a copy are lost if every storing node was counted, and otherwise unavailable.
  SongSet lost, unavailable;
  std::vector<NodeHealth> nodes;

  /// Songs with at least one copy, but fewer than `replicas`.
  std::uint64_t under_replicated() const {
    std::uint64_t sum = 0;
    for (std::size_t n = 1; n < std::min<std::size_t>(replicas, by_copies.size()); ++n) sum += by_copies[n];
    return sum;
  }

  /// The songs that may exist only on this node. If it was not counted, those are all unavailable ones.
  SongSet only_on(const NodeId& id) const {
    const auto node = std::ranges::find(nodes, id, &NodeHealth::id);
    if (node == nodes.end()) return {};
    if (node->counted) return node->only_here;
    return node->stores ? unavailable : SongSet();
  }
};

}  // namespace kadenza::core
