// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/listeners/common.hpp"
#include "core/song.hpp"
#include "core/task.hpp"

namespace kadenza::core {

inline constexpr std::size_t kStarsMax = 100'000;  ///< per user; as many ratings
inline constexpr std::size_t kPlaysPerMonthMax = 16'000;
inline constexpr std::size_t kBaseCountsMax = 250'000;     ///< per user
inline constexpr std::uint32_t kBasePlaysMax = 1'000'000;  ///< of one song

/// What one user has done with a song, album or artist.
struct Annotation {
  std::optional<WallTime> starred;
  std::uint8_t rating = 0;  ///< 1 to 5; 0 = none
  std::uint32_t plays = 0;  ///< base count included; of an album or artist: the sum over its songs
  std::optional<WallTime> last_played;

  friend bool operator==(const Annotation&, const Annotation&) = default;
};

struct AnnotatedItem {
  ItemRef item;
  Annotation annotation;
};

struct Play {
  SongId song;
  WallTime time{};

  friend auto operator<=>(const Play&, const Play&) = default;
};

/// How often a user played a song in another program. It adds `plays - included` to the song's single plays.
struct BaseCount {
  SongId song;
  std::uint32_t plays = 0;     ///< the other program's total
  std::uint32_t included = 0;  ///< how many of them are stored as single plays too; at most `plays`
  std::optional<WallTime> last_played = {};

  /// Each member keeps its maximum, so the order and number of imports do not matter.
  BaseCount merged(const BaseCount& other) const {
    return {song, std::max(plays, other.plays), std::max(included, other.included),
            std::max(last_played, other.last_played)};
  }
  friend bool operator==(const BaseCount&, const BaseCount&) = default;
};

/// An immutable in-memory snapshot of one user's annotations. Thread-safe.
class Annotations {
 public:
  virtual ~Annotations() = default;
  virtual Annotation of(const ItemRef& item) const = 0;
  /// Every annotated item, including those that the library no longer has.
  virtual std::vector<AnnotatedItem> all() const = 0;
  /// Newest first.
  virtual std::vector<Play> history(std::size_t offset, std::size_t limit) const = 0;
  /// The length of the history: base counts are not in it.
  virtual std::size_t play_count() const = 0;
  /// All zero if the song has none.
  virtual BaseCount base_count(const SongId& song) const = 0;
};

/// Sets the parts that are given.
struct Mark {
  ItemRef item;
  std::optional<bool> starred;
  std::optional<std::uint8_t> rating;  ///< 0 removes it
  std::optional<WallTime> time;        ///< of the star; default: now. Starring again keeps the first time.
};

struct SelectionRequest {
  /// Newest star, highest rating, most plays or latest play first.
  enum class Order : std::uint8_t { kStarred, kRated, kFrequent, kRecent };
  ItemKind kind = ItemKind::kSong;
  Order order = Order::kStarred;
  std::size_t offset = 0;
  std::size_t limit = SIZE_MAX;
  bool grouped = false;  ///< each group once, with the annotations of all its members
};

/// Only the list of the requested kind is filled. Items that the library lacks give way to their
/// replacements, or else are skipped and do not count towards the offset.
struct Selection {
  std::vector<Song> songs;
  std::vector<Album> albums;
  std::vector<Artist> artists;
  bool more = false;
  std::vector<Song> removed = {};  ///< the rows of the songs that this page has skipped, up to its limit
};

/// Each user's stars, ratings and play history, together called annotations. The contract in
/// core/listeners/common.hpp applies.
class StarsAndPlays {
 public:
  virtual ~StarsAndPlays() = default;

  /// For decorating lists: cached, and up to a second behind changes made through other nodes. Never null;
  /// empty if nothing can be read.
  virtual Task<std::shared_ptr<const Annotations>> annotations(Principal who, Deadline deadline) = 0;
  /// Like annotations(), but up to date. If `complete` is set, fails with kUnavailable rather than return a
  /// state that may be incomplete.
  virtual Task<Result<std::shared_ptr<const Annotations>>> current_annotations(Principal who, bool complete,
                                                                               Deadline deadline) = 0;
  virtual Task<Result<void>> mark(Principal who, std::vector<Mark> marks, Deadline deadline) = 0;
  /// A play with the same song and time counts once. Times in the future become now.
  virtual Task<Result<void>> add_plays(Principal who, std::vector<Play> plays, Deadline deadline) = 0;
  /// Merges each into the song's base count. Unknown songs are accepted, implausible values are clamped or
  /// left out.
  virtual Task<Result<void>> add_base_counts(Principal who, std::vector<BaseCount> counts,
                                             Deadline deadline) = 0;
  virtual Task<Result<Selection>> select(Principal who, SelectionRequest request, Deadline deadline) = 0;
};

}  // namespace kadenza::core
