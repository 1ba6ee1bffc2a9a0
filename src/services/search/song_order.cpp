// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/search/song_order.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <span>

#include "services/catalogue/connection.hpp"
#include "services/search/scoring.hpp"

namespace kadenza::services::search {

SongOrder::Key SongOrder::key_of(core::WallTime stored, const core::SongId& id) {
  const Key time = score(kTiers.front(), stored) << kIdBits;  // the rank is shifted out
  const Key prefix = Key{id.bytes[0]} << 12 | Key{id.bytes[1]} << 4 | Key{id.bytes[2]} >> 4;
  return time | (~prefix & ((Key{1} << kIdBits) - 1));
}

core::Result<SongOrder> SongOrder::read(const catalogue::Catalogue& catalogue) {
  return catalogue.database().read([](catalogue::Connection& connection) -> core::Result<SongOrder> {
    std::vector<Entry> entries;
    // In this order the index on time has all three columns.
    catalogue::Query songs(connection,
                           "SELECT position, first_stored, id FROM songs ORDER BY first_stored, id DESC");
    while (songs.step()) {
      const core::WallTime stored{std::chrono::milliseconds(songs.integer(1))};
      entries.emplace_back(static_cast<catalogue::Position>(songs.integer(0)),
                           key_of(stored, songs.id<core::SongId>(2)));
    }
    std::ranges::sort(entries);
    SongOrder order;
    order.reserve(entries.size());
    for (const auto& entry : entries) order.append(entry);
    return order;
  });
}

SongOrder SongOrder::with(const catalogue::Changes& changes) const {
  std::map<catalogue::Position, std::optional<Key>> changed;
  for (const auto removed : changes.removed.songs) changed[removed] = std::nullopt;
  for (const auto& row : changes.songs) changed[row.position] = key_of(row.newest, row.item.id);
  SongOrder order;
  order.reserve(size() + changes.songs.size());
  std::size_t kept = 0;
  for (const auto& [at, new_key] : changed) {
    for (; kept < size() && positions_[kept] < at; ++kept) order.append({positions_[kept], keys_[kept]});
    if (kept < size() && positions_[kept] == at) ++kept;
    if (new_key) order.append({at, *new_key});
  }
  for (; kept < size(); ++kept) order.append({positions_[kept], keys_[kept]});
  return order;
}

void SongOrder::reserve(std::size_t songs) {
  positions_.reserve(songs);
  keys_.reserve(songs);
  blocks_.reserve(songs / kBlockSongs + 1);
}

void SongOrder::append(const Entry& entry) {
  if (size() % kBlockSongs == 0)
    blocks_.push_back({.greatest_so_far = blocks_.empty() ? 0 : blocks_.back().greatest_so_far});
  auto& block = blocks_.back();
  block.least = std::min(block.least, entry.second);
  block.greatest = std::max(block.greatest, entry.second);
  block.greatest_so_far = std::max(block.greatest_so_far, entry.second);
  positions_.push_back(entry.first);
  keys_.push_back(entry.second);
  ++shard_sizes_[shard_in(entry.second)];
}

std::uint64_t SongOrder::songs_in(const ShardSet& shards) const {
  std::uint64_t songs = 0;
  for (std::size_t shard = 0; shard < kSongShards; ++shard) songs += shards[shard] ? shard_sizes_[shard] : 0;
  return songs;
}

std::size_t SongOrder::count_up_to(catalogue::Position last, std::size_t end) const {
  // Positions are distinct, so no more songs lie above `last` than there are positions.
  if (end == 0 || positions_[end - 1] <= last) return end;
  const auto above = std::min<std::size_t>(end, positions_[end - 1] - last);
  const auto candidates = std::span(positions_).subspan(end - above, above);
  return end - static_cast<std::size_t>(candidates.end() - std::ranges::upper_bound(candidates, last));
}

std::size_t SongOrder::end_of(Key least, Key greatest, std::size_t end) const {
  while (end > 0) {
    const auto number = (end - 1) / kBlockSongs;
    const auto& block = blocks_[number];
    if (block.greatest_so_far < least) break;
    const auto begin = number * kBlockSongs;
    if (block.greatest >= least && block.least <= greatest) {
      for (; end > begin; --end) {
        if (keys_[end - 1] >= least && keys_[end - 1] <= greatest) return end;
      }
    }
    end = begin;
  }
  return 0;
}

}  // namespace kadenza::services::search
