// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/music_library.hpp"
#include "core/task.hpp"

/// The interface to one node's part of the search index. A search across nodes calls find() on nodes that
/// have the shards, merges their hits, and calls load() locally to get the rows.
namespace kadenza::services::search {

/// A song's shard is the first byte of its id. Albums and artists are one more shard, which every node
/// indexes.
inline constexpr std::size_t kSongShards = 256;
inline constexpr std::size_t kNamesShard = kSongShards;
using ShardSet = std::bitset<kSongShards + 1>;

inline ShardSet all_shards() {
  return ShardSet().set();
}
inline std::uint32_t count_song_shards(ShardSet shards) {
  return static_cast<std::uint32_t>(shards.reset(kNamesShard).count());
}

/// How many song shards of a library fit a budget in bytes.
constexpr std::size_t shards_within(std::uint64_t budget, std::uint64_t songs) {
  constexpr std::uint64_t kBytesPerSong = 700;
  if (budget == 0) return 0;
  return budget >= songs * kBytesPerSong ? kSongShards : budget * kSongShards / (songs * kBytesPerSong);
}

/// A song, album or artist that matched. Ordered as results are, on every node: by rank, time and id.
struct Hit {
  std::uint64_t score = 0;
  core::Digest id{};
  std::string line = {};  ///< in kLyricsPass: the part of the lyrics that matched

  friend bool operator<(const Hit& a, const Hit& b) {
    return a.score != b.score ? a.score > b.score : a.id < b.id;
  }
};

/// The only pass of a search in the lyrics. Its number travels between nodes.
inline constexpr unsigned kLyricsPass = 16;
inline constexpr std::size_t kLyricsLineBytesMax = 512;

/// Gets the lyrics of a song, which have this hash, from wherever they are stored.
using LyricsReader =
    std::function<core::Task<core::Result<std::string>>(core::SongId, core::Digest, core::Deadline)>;

/// One pass of a search over some shards.
struct ShardQuery {
  std::string text = {};
  unsigned pass = 0;
  ShardSet shards = {};
  std::uint32_t songs = 0;
  std::uint32_t albums = 0;  ///< like `artists`, only with kNamesShard
  std::uint32_t artists = 0;
  std::optional<Hit> after = {};  ///< the last song of the page before
};

struct ShardHits {
  std::vector<Hit> songs = {};
  std::vector<Hit> albums = {};
  std::vector<Hit> artists = {};
  std::optional<Hit> next = {};  ///< there may be more songs after this one
  /// The shards that were searched completely. Hits may also come from others, which are still being built.
  ShardSet searched = {};
};

struct LoadedHits {
  core::SearchResults results = {};
  std::vector<core::SongId> unknown_songs = {};  ///< of which the catalogue has no row yet
  bool unknown_names = false;                    ///< an album or artist is not in the catalogue
};

struct ShardStatus {
  ShardSet assigned = {};
  bool building = false;
  std::uint64_t library_songs = 0;
  std::uint64_t indexed_songs = 0;
  std::uint64_t bytes = 0;
};

/// One node's index, of which it may have only some shards. Thread-safe; calls resume on their caller's
/// executor.
class ShardIndex {
 public:
  virtual ~ShardIndex() = default;

  /// Runs all passes on this index alone. The results are partial unless the index has every shard.
  virtual core::Task<core::Result<core::SearchResults>> search(core::SearchRequest request,
                                                               core::Deadline deadline) = 0;
  /// kInvalidArgument for a query beyond the limits of a search.
  virtual core::Task<core::Result<ShardHits>> find(ShardQuery query, core::Deadline deadline) = 0;
  /// Loads the local catalogue rows for hits from any node, in the order of the hits. Leaves out rows that
  /// were removed, or corrected so that they no longer match.
  virtual core::Task<core::Result<LoadedHits>> load(ShardQuery query, ShardHits hits,
                                                    core::Deadline deadline) = 0;

  /// The shards that can be searched completely now. None while the index catches up with the catalogue.
  virtual ShardSet indexed() const = 0;
  virtual ShardStatus status() const = 0;
  /// Indexes these shards from the local catalogue and drops the others, in the background.
  virtual void assign(ShardSet shards) = 0;

  /// Indexes the lyrics of the assigned shards, until it is cancelled. One call at a time. The default is
  /// that of an index without lyrics.
  virtual core::Task<void> keep_lyrics(LyricsReader /*read*/) { co_return; }
};

}  // namespace kadenza::services::search
