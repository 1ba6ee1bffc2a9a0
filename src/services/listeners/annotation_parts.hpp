// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/listeners.hpp"
#include "core/music_library.hpp"
#include "services/listeners/store.hpp"

/// A user's annotations are split into parts of one document each: stars and ratings by id, plays by month.
namespace kadenza::services::listeners {

std::string mark_part(const core::ItemRef& item);
std::string play_part(core::WallTime time);
bool is_play_part(std::string_view name);

std::string star_field(const core::ItemRef& item);
std::string rating_field(const core::ItemRef& item);
std::string play_field(const core::Play& play);

struct MarkCount {
  std::size_t stars = 0;
  std::size_t ratings = 0;
};

class CountedAnnotations : public core::Annotations {
 public:
  virtual MarkCount mark_count() const = 0;
};

struct Part {
  std::vector<core::AnnotatedItem> items;  ///< sorted by item
  std::vector<core::Play> plays;           ///< oldest first
  MarkCount count;
};
using Parts = std::map<std::string, std::shared_ptr<const Part>, std::less<>>;

/// Plays are credited to the albums and artists that `library` has for their songs now.
core::Task<core::Result<Part>> decode_part(std::string name, const Document& document,
                                           core::MusicLibrary& library, core::Deadline deadline);
/// The sum over all months.
std::shared_ptr<const Part> play_totals(const Parts& parts);
std::shared_ptr<const CountedAnnotations> make_snapshot(const Parts& parts,
                                                        std::shared_ptr<const Part> totals);

}  // namespace kadenza::services::listeners
