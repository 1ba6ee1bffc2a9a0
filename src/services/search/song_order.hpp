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

/// The time and shard of every song in the catalogue, by ascending position: 20 bytes a song. Immutable.
///
/// Posting lists are in the order of positions, which follows time only roughly and differs between nodes: a
/// row that arrives late in a burst of uploads takes the next free position. With this, a search reads a list
/// just as far as a newer song could still come, and so returns the same songs on every node.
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
  /// The greatest key among the songs up to and including this one.
  Key greatest_up_to(std::size_t index) const { return greatest_[index]; }

  /// How many of the first `end` songs lie at or below `last`. Fastest if that is nearly all of them.
  std::size_t count_up_to(catalogue::Position last, std::size_t end) const;
  /// The smallest number of songs that includes all whose key is at most `greatest`.
  std::size_t end_of(Key greatest) const;

 private:
  static constexpr unsigned kIdBits = 20;
  using Entry = std::pair<catalogue::Position, Key>;

  void reserve(std::size_t songs);
  void append(const Entry& entry);

  std::vector<catalogue::Position> positions_;
  std::vector<Key> keys_;
  std::vector<Key> greatest_;
  std::array<std::uint32_t, kSongShards> shard_sizes_{};
};

}  // namespace kadenza::services::search
