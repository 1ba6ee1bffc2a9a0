// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "services/catalogue/catalogue.hpp"
#include "services/search/shard_index.hpp"

namespace kadenza::services::search {

/// The time and shard of every song in the catalogue, by ascending position: 12 bytes a song. Immutable.
///
/// Posting lists are in the order of positions, which follows time only roughly and differs between nodes: a
/// row that arrives late in a burst of uploads takes the next free position. With this, a search seeks in a
/// list only to the songs that could still enter its page, and so returns the same songs on every node.
class SongOrder {
 public:
  /// Greater for a song that comes first among those of one rank. Holds the time and 20 bits of the id, so
  /// two songs may have the same.
  using Key = std::uint64_t;
  static Key key_of(core::WallTime stored, const core::SongId& id);
  static std::size_t shard_in(Key key) { return (~key >> (kIdBits - 8)) & 0xff; }

  static core::Result<SongOrder> read(const catalogue::Catalogue& catalogue);
  SongOrder with(const catalogue::Changes& changes) const;

  std::size_t size() const { return positions_.size(); }
  std::uint64_t songs_in(const ShardSet& shards) const;
  catalogue::Position position(std::size_t index) const { return positions_[index]; }
  Key key(std::size_t index) const { return keys_[index]; }

  /// How many of the first `end` songs lie at or below `last`. Fastest if that is nearly all of them.
  std::size_t count_up_to(catalogue::Position last, std::size_t end) const;
  /// The index after the last of the first `end` songs whose key lies in [least, greatest]; 0 if none does.
  std::size_t end_of(Key least, Key greatest, std::size_t end) const;

 private:
  static constexpr unsigned kIdBits = 20;
  static constexpr std::size_t kBlockSongs = 64;
  using Entry = std::pair<catalogue::Position, Key>;
  /// Bounds of the keys of kBlockSongs consecutive songs.
  struct Block {
    Key least = UINT64_MAX;
    Key greatest = 0;
    Key greatest_so_far = 0;  ///< in this block and all before it
  };

  void reserve(std::size_t songs);
  void append(const Entry& entry);

  std::vector<catalogue::Position> positions_;
  std::vector<Key> keys_;
  std::vector<Block> blocks_;
  std::array<std::uint32_t, kSongShards> shard_sizes_{};
};

}  // namespace kadenza::services::search
