// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/music_library.hpp"
#include "services/library/analysis/sound_store.hpp"
#include "services/radio/similarity.hpp"
#include "services/radio/sound_space.hpp"

namespace kadenza::services::radio {

/// A number that depends only on the song and `salt`: a random order that is the same on every node, and that
/// new songs do not disturb.
std::uint64_t shuffled_rank(const core::SongId& id, std::uint64_t salt);

/// Every playable song in memory, with what a radio needs to find candidates in one scan. It follows the
/// catalogue's change feed and the log of sound vectors. Not thread-safe; update_sounds() blocks.
class SongIndex {
 public:
  struct Hit {
    core::SongId id;
    /// Divided by both radii, so about 1 for a near song and over 2 for an unrelated one. None without a
    /// vector on either side.
    std::optional<float> distance;
    Point point{};
    std::uint32_t origin = 0;  ///< equal for the songs of one owner on one source node
  };
  struct Query {
    std::vector<core::SongId> seeds;  ///< their medoid stands for them
    std::function<bool(const Style&)> allows_style = [](const Style&) { return true; };
    /// Only asked about songs that would be taken, so it may be slow.
    std::function<bool(const core::SongId&)> allows = [](const core::SongId&) { return true; };
    std::optional<std::vector<core::AlbumId>>
        albums;                          ///< only songs of these, and those of `added_by` on none
    std::string added_by, not_added_by;  ///< with `albums`
    bool other_artists = false;          ///< none by the seeds' artists
    /// None of these origins, unless the track has other copies.
    std::set<std::uint32_t> avoided_origins = {};
    std::function<bool(const core::SongId&)> has_copies = {};

    std::size_t nearest = 0;
    std::size_t per_artist = SIZE_MAX;  ///< among the nearest
    /// So many random songs each: of the seeds' artists, and of `genres`. While the seeds have a vector, only
    /// songs without one.
    std::size_t related = 0;
    GenreList genres{{}};
    std::size_t any = 0;  ///< random songs; by other artists first
    std::vector<core::SongId> named;
    std::uint64_t salt = 0;
  };

  std::uint64_t last_change() const { return last_change_; }
  void reserve(std::size_t songs);
  void apply(const core::SongChanges& changes);
  /// To be called after apply(). Returns whether every song has been analysed.
  bool update_sounds(library::SoundStore& store);

  /// The users who added a song.
  std::set<std::string> owners() const;
  /// Each song once, with the nearest first and in order.
  std::vector<Hit> find(const Query& query);
  /// Up to `steps` songs between the two, followed by `to`.
  std::vector<Hit> path(const core::SongId& from, const core::SongId& to, std::size_t steps,
                        const std::function<bool(const core::SongId&)>& allows);

 private:
  /// kRaw lasts only during update_sounds(): `point` then holds the vector as it is stored.
  enum class State : std::uint8_t { kEmpty, kUnread, kUnanalysed, kSilent, kRaw, kPlaced };
  struct Entry {
    core::SongId id;
    core::SoundKey key = 0;
    core::SoundKey file_key = 0;          ///< old records lack the hash of their packets
    std::uint32_t artist = 0, album = 0;  ///< hashes
    std::uint32_t style = 0, owner = 0;   ///< indexes
    float radius = 0;                     ///< 0 until it is needed
    State state = State::kEmpty;
    std::uint16_t source = 0;  ///< a hash; 0 for an upload
    Point point{};

    std::uint32_t origin() const { return owner << 16U | source; }
  };
  class Best;

  void empty_slot(std::uint32_t slot);
  void read_log(library::SoundStore& store);
  static core::SoundVector raw_vector(const Entry& entry) { return {entry.point.begin(), entry.point.end()}; }
  /// For the entries in this state.
  void read_vectors(State state, library::SoundStore& store);
  void fit(library::SoundStore& store);
  std::vector<Entry*> entries_of(const std::vector<core::SongId>& ids);
  static Entry* anchor_of(std::vector<Entry*> seeds);
  std::optional<float> scaled_distance(Entry* anchor, Entry& entry);
  std::vector<Entry*> rank_nearest(const std::vector<Entry*>& shortlist, Entry* anchor, const Query& query);

  std::vector<Entry> entries_;
  /// Pairs of slot and entry, in buckets by slot: a fifth of the size of a hash map.
  std::array<std::vector<std::pair<std::uint32_t, std::uint32_t>>, 2048> slots_;
  std::vector<std::uint32_t> free_entries_;
  std::map<Style, std::uint32_t> styles_;
  std::map<std::string, std::uint32_t> owners_;
  SoundSpace space_;
  std::uint64_t last_change_ = 0;
  library::SoundStore::Cursor cursor_;
  std::size_t changes_since_fit_ = 0;
  bool changed_ = false, complete_ = true;
};

}  // namespace kadenza::services::radio
