// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <vector>

#include "core/ids.hpp"

namespace kadenza::core {

/// A node that has sent this one bytes of a song.
struct SongSource {
  NodeId node;
  bool replica = true;  ///< false: another listener's node, from its cache
  std::uint64_t bytes = 0;
  std::uint64_t bytes_per_second = 0;  ///< over the last seconds
};

/// Where the bytes of a song that is being played through this node come from.
struct SongSources {
  bool local = false;
  bool waiting = false;             ///< the sources deliver more slowly than the song plays
  bool corrupt = false;             ///< a read has just failed because every copy is corrupt
  std::vector<SongSource> sources;  ///< the fastest first
};

}  // namespace kadenza::core
