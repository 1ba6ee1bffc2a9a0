// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/listeners/stars_and_plays.hpp"
#include "core/music_library.hpp"
#include "services/listeners/store.hpp"

/// A user's annotations are split into parts of one document each: stars and ratings by id, base counts by
/// id, plays by month. A busy month goes on in further parts, its segments; a play that is in several counts
/// once.
namespace kadenza::services::listeners {

std::string mark_part(const core::ItemRef& item);
std::string count_part(const core::SongId& song);
std::string play_part(core::WallTime time, std::size_t segment = 0);
/// Whether the part adds to play counts.
bool is_tally_part(std::string_view name);

/// Songs per library lookup, which bounds the memory that a large import takes.
inline constexpr std::size_t kLookupBatch = 1'000;
/// A segment with this many plays takes no new ones.
inline constexpr std::size_t kSegmentPlays = 500;
inline constexpr std::size_t kSegmentsMax = core::kPlaysPerMonthMax / kSegmentPlays;

std::string star_field(const core::ItemRef& item);
std::string rating_field(const core::ItemRef& item);
std::string play_field(const core::Play& play);
/// The values are in the key, so that concurrent imports leave several fields, of which readers take the
/// maximum, instead of the last writer's.
std::string count_field(const core::BaseCount& count);
std::optional<core::BaseCount> count_from(std::string_view field);

struct MarkCount {
  std::size_t stars = 0;
  std::size_t ratings = 0;
  std::size_t base_counts = 0;
};

class CountedAnnotations : public core::Annotations {
 public:
  virtual MarkCount mark_count() const = 0;
};

struct Part {
  /// The plays of `items[song]` count for `items[group]`, its album or one of its artists.
  struct Credit {
    std::uint32_t song = 0, group = 0;
  };

  std::vector<core::AnnotatedItem> items = {};    ///< sorted by item
  std::vector<core::Play> plays = {};             ///< oldest first
  std::vector<core::BaseCount> base_counts = {};  ///< sorted by song
  std::vector<Credit> credits = {};               ///< sorted by song
  MarkCount count = {};
};
using Parts = std::map<std::string, std::shared_ptr<const Part>, std::less<>>;

/// Plays are credited to the albums and artists that `earlier`, a version of the same part, has for their
/// songs, and otherwise to those that `library` has now. `earlier` may be null.
core::Task<core::Result<Part>> decode_part(std::string name, const Document& document,
                                           std::shared_ptr<const Part> earlier, core::MusicLibrary& library,
                                           core::Deadline deadline);
/// Sums the play counts of all parts except `active`. Leaving out the part that is being written lets the
/// caller reuse the sum after each new play.
std::shared_ptr<const Part> play_totals(const Parts& parts, std::string_view active);
std::shared_ptr<const CountedAnnotations> make_snapshot(const Parts& parts,
                                                        std::shared_ptr<const Part> totals,
                                                        std::string_view active);

}  // namespace kadenza::services::listeners
