// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/ids.hpp"

/// The results of a health check: the state of each node's disk, and the number of readable copies of the
/// songs. These are plain values that describe the time of the check.
namespace kadenza::core {

/// The state of the disk that holds a node's audio (docs/operations/disks.md). The values are those of
/// node.proto.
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

/// A file that a hold keeps (core/holds.hpp).
struct HeldFile {
  Digest hash;
  SongId song;         ///< as in Hold
  std::string folder;  ///< likewise
};

/// A number of held files, and some of them. A file with several holds counts once.
struct HeldFileSet {
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;
  std::vector<HeldFile> files;
};

struct NodeHealth {
  enum class Status : std::uint8_t { kOnline, kOffline };

  NodeId id;
  std::string name;
  bool stores = true;  ///< false: --no-replicas
  Status status = Status::kOffline;
  std::optional<DiskStatus> disk;  ///< only if it is online
  bool counted = false;            ///< it listed its songs; otherwise `songs` is zero
  std::uint64_t songs = 0;
  /// Songs, listed or in the trash, that this node has or may have and that no other node can read.
  SongSet only_here;
  std::uint64_t files_only_here = 0;  ///< the same for held files, without the files of those songs
  /// How many of `only_here` and `files_only_here` this node cannot read either, excluding the trash.
  std::uint64_t unreadable_only_here = 0;
  std::uint32_t zone = 0;       ///< equal for the nodes of one place; 0: unknown
  std::string zone_label = {};  ///< the zone's name or address, if it has one
  bool lately_off = false;      ///< it has exceeded the grace period in the last weeks
  bool often_off = false;       ///< it has done so repeatedly
  bool takes_extras = true;     ///< it has room for extra replicas
};

/// The catalogue checked against the readable copies on online nodes. Removed songs are left out.
struct LibraryHealth {
  std::uint64_t songs = 0;
  std::uint32_t replicas = 1;            ///< copies that each song should have
  std::vector<std::uint64_t> by_copies;  ///< [n] songs have n copies
  /// Songs without a copy are unavailable while a node or disk that may have one is down, and else lost.
  SongSet lost, unavailable;
  HeldFileSet lost_files,
      unavailable_files;  ///< the same for active holds on files that no listed song plays
  std::vector<NodeHealth> nodes;
  /// Songs whose copies are all in one zone, although a node in another stores songs.
  std::uint64_t in_one_zone = 0;
  std::uint64_t in_one_zone_without_room = 0;  ///< those of them for which no such node has room
  /// The same two for active holds on files that no listed song plays.
  std::uint64_t files_in_one_zone = 0, files_in_one_zone_without_room = 0;
  /// By folder id, the number of its files in one zone, with those of its songs.
  std::map<std::string, std::uint64_t> in_one_zone_by_folder;
  /// Songs that are only on nodes that have been off lately, because the steadier ones lack room.
  std::uint64_t only_on_absent_nodes = 0;

  /// Songs with at least one copy, but fewer than `wanted`.
  std::uint64_t with_fewer_copies(std::size_t wanted) const {
    std::uint64_t sum = 0;
    for (std::size_t n = 1; n < std::min(wanted, by_copies.size()); ++n) sum += by_copies[n];
    return sum;
  }
  std::uint64_t under_replicated() const { return with_fewer_copies(replicas); }

  /// Returns a default value if the node is not a member.
  NodeHealth of(const NodeId& id) const {
    const auto node = std::ranges::find(nodes, id, &NodeHealth::id);
    return node == nodes.end() ? NodeHealth() : *node;
  }
};

}  // namespace kadenza::core
