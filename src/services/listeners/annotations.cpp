// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <span>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "core/groups.hpp"
#include "services/listeners/fields.hpp"
#include "services/listeners/song_table.hpp"
#include "services/listeners/stored_listeners.hpp"

namespace kadenza::services::listeners {
namespace {

using core::AnnotatedItem;
using core::ItemKind;
using core::ItemRef;
using core::Result;
using core::Task;
using Order = core::SelectionRequest::Order;

constexpr std::uint8_t kRatingMax = 5;
/// Earlier times come from unset clocks, or are seconds mistaken for milliseconds.
constexpr core::WallTime kEarliestPlay{std::chrono::sys_days(std::chrono::year(1990) / 1 / 1)};
/// A client's clock may be a little ahead; changing its time would make a retry count twice.
constexpr auto kClientClockAheadMax = std::chrono::minutes(5);

void add_to_lookup(core::LookupRequest& request, const ItemRef& item) {
  if (item.kind == ItemKind::kSong) request.songs.push_back({item.id.bytes});
  if (item.kind == ItemKind::kAlbum) request.albums.push_back({item.id.bytes});
  if (item.kind == ItemKind::kArtist) request.artists.push_back({item.id.bytes});
}

template <class T>
std::optional<ItemRef> ref_of(const std::optional<T>& found) {
  return found ? std::optional(ItemRef::of(found->id)) : std::nullopt;
}

/// The id that the library uses now for the `index`th requested item of its kind.
std::optional<ItemRef> current_ref(const core::LookupResult& found, ItemKind kind, std::size_t index) {
  if (kind == ItemKind::kSong) return ref_of(found.songs[index]);
  if (kind == ItemKind::kAlbum) return ref_of(found.albums[index]);
  if (kind == ItemKind::kArtist) return ref_of(found.artists[index]);
  return std::nullopt;
}

template <class T>
void move_found(std::vector<std::optional<T>>& found, std::size_t index, std::vector<T>& to) {
  if (index >= found.size()) return;
  if (auto& item = found[index]) to.push_back(std::move(*item));
}

bool sets_something(const core::Mark& mark) {
  return mark.starred.value_or(false) || mark.rating.value_or(0) > 0;
}

/// Gives the marks that set something the ids that the library uses now.
Task<Result<void>> resolve_marks(std::span<core::Mark> marks, core::MusicLibrary& library,
                                 core::Deadline deadline) {
  core::LookupRequest request{.replace = core::Replace::kGone};
  for (const auto& mark : marks) {
    if (mark.rating > kRatingMax)
      co_return core::fail(core::Errc::kInvalidArgument,
                           core::message("invalid_rating", "The rating must be 0 to 5."));
    if (sets_something(mark)) add_to_lookup(request, mark.item);
  }
  KADENZA_CO_TRY(const auto found, co_await library.lookup(std::move(request), deadline));
  std::map<ItemKind, std::size_t> taken;
  for (auto& mark : marks) {
    if (!sets_something(mark)) continue;
    const auto item = current_ref(found, mark.item.kind, taken[mark.item.kind]++);
    if (!item) {
      co_return core::fail(
          core::Errc::kNotFound,
          core::message("library_item_not_found", "There is no song, album or artist with the id {}.",
                        mark.item.id.text()));
    }
    mark.item = *item;
  }
  co_return Result<void>();
}

Result<void> check_mark_limits(const AnnotationCache::Snapshot& before,
                               const std::vector<core::Mark>& marks) {
  auto count = before->mark_count();
  const auto initial = count;
  for (const auto& mark : marks) {
    const auto old = before->of(mark.item);
    count.stars += mark.starred.value_or(false) && !old.starred ? 1U : 0U;
    count.ratings += mark.rating.value_or(0) > 0 && old.rating == 0 ? 1U : 0U;
  }
  if (count.stars > std::max(initial.stars, core::kStarsMax))
    return over_limit(core::kStarsMax, "stars per user");
  if (count.ratings > std::max(initial.ratings, core::kStarsMax))
    return over_limit(core::kStarsMax, "ratings per user");
  return {};
}

void apply_mark(const core::Mark& mark, core::WallTime now, Document& document, const NextStamp& next) {
  const auto star = star_field(mark.item);
  if (mark.starred == true) {
    // Written even if it is there, so that it wins over an earlier removal that has not arrived yet.
    const auto* since = document.fields.find(star);
    const auto time = std::clamp(mark.time.value_or(now), core::WallTime(), now);
    document.fields.put(star, since != nullptr ? *since : raw(time), next());
  } else if (mark.starred == false) {
    remove_field(document, star, next);
  }
  if (!mark.rating) return;
  if (*mark.rating == 0) {
    remove_field(document, rating_field(mark.item), next);
  } else {
    document.fields.put(rating_field(mark.item), std::string(1, static_cast<char>(*mark.rating)), next());
  }
}

Task<Result<void>> require_songs(std::vector<core::SongId> ids, core::MusicLibrary& library,
                                 core::Deadline deadline) {
  std::ranges::sort(ids);
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  for (std::span rest(ids); !rest.empty();) {
    const auto some = rest.first(std::min(rest.size(), kLookupBatch));
    std::vector<core::SongId> batch(some.begin(), some.end());
    SongTable songs(library, core::Replace::kGone);
    KADENZA_CO_TRY_VOID(co_await songs.require(std::move(batch), deadline));
    rest = rest.subspan(some.size());
  }
  co_return Result<void>();
}

/// Leaves one field for the song. Only fields that it covers are removed, so no merge lowers a count.
void merge_base_count(core::BaseCount count, Document& document, const NextStamp& next) {
  const auto prefix = raw(count.song);
  const auto& fields = document.fields.entries();
  std::vector<std::string> covered;
  for (auto at = fields.lower_bound(prefix); at != fields.end() && at->first.starts_with(prefix); ++at) {
    const auto stored = at->second.value ? count_from(at->first) : std::nullopt;
    if (!stored) continue;
    count = count.merged(*stored);
    covered.push_back(at->first);
  }
  const auto field = count_field(count);
  for (const auto& old : covered) {
    if (old != field) remove_field(document, old, next);
  }
  if (document.fields.find(field) == nullptr) document.fields.put(field, {}, next());
}

/// Greater comes first; a first member of 0 excludes the item.
std::pair<std::int64_t, std::int64_t> rank_of(const core::Annotation& annotation, Order order) {
  const auto played = annotation.last_played ? milliseconds_of(*annotation.last_played) : 0;
  switch (order) {
    case Order::kStarred:
      return {annotation.starred ? 1 : 0, milliseconds_of(annotation.starred.value_or(core::WallTime()))};
    case Order::kRated:
      return {annotation.rating, annotation.plays};
    case Order::kFrequent:
      return {annotation.plays, played};
    case Order::kRecent:
      break;
  }
  return {played, 0};
}

std::vector<AnnotatedItem> ranked(const core::Annotations& annotations,
                                  const core::SelectionRequest& request) {
  auto items = annotations.all();
  const auto rank = [&](const AnnotatedItem& one) { return rank_of(one.annotation, request.order); };
  std::erase_if(items,
                [&](const auto& one) { return one.item.kind != request.kind || rank(one).first == 0; });
  std::ranges::stable_sort(items, std::greater<>(), rank);
  return items;
}

}  // namespace

Task<std::shared_ptr<const core::Annotations>> StoredListeners::annotations(Principal who,
                                                                            Deadline deadline) {
  co_return co_await annotations_.recent(std::move(who), deadline);
}

Task<Result<std::shared_ptr<const core::Annotations>>> StoredListeners::current_annotations(
    Principal who, bool complete, Deadline deadline) {
  KADENZA_CO_TRY(auto current, co_await annotations_.current(std::move(who), complete, deadline));
  co_return std::move(current.snapshot);
}

Task<Result<void>> StoredListeners::mark(Principal who, std::vector<core::Mark> marks, Deadline deadline) {
  for (std::span rest(marks); !rest.empty();) {
    const auto some = rest.first(std::min(rest.size(), kLookupBatch));
    const auto checked = co_await resolve_marks(some, library_, deadline);
    KADENZA_CO_TRY_VOID(trusted_while_behind(checked, who.receipt));
    rest = rest.subspan(some.size());
  }
  const auto before = co_await annotations_.recent(who, deadline);
  KADENZA_CO_TRY_VOID(check_mark_limits(before, marks));
  std::map<std::string, std::vector<core::Mark>> by_part;
  for (const auto& one : marks) by_part[mark_part(one.item)].push_back(one);
  AnnotationCache::Changes changes;
  for (const auto& part : by_part) {
    changes[part.first] = [&part, now = clock_.wall_now()](Document& document, const NextStamp& next) {
      for (const auto& one : part.second) apply_mark(one, now, document, next);
      return Result<void>();
    };
  }
  co_return co_await annotations_.edit(std::move(who), std::move(changes), deadline);
}

Task<Result<void>> StoredListeners::add_plays(Principal who, std::vector<core::Play> plays,
                                              Deadline deadline) {
  std::vector<core::SongId> ids;
  ids.reserve(plays.size());
  for (const auto& play : plays) {
    if (play.time < kEarliestPlay) {
      co_return core::fail(core::Errc::kInvalidArgument,
                           "The play time is before 1990. Use milliseconds since 1970, or omit the time.");
    }
    ids.push_back(play.song);
  }
  const auto checked = co_await require_songs(std::move(ids), library_, deadline);
  KADENZA_CO_TRY_VOID(trusted_while_behind(checked, who.receipt));
  const auto now = clock_.wall_now();
  for (auto& play : plays) {
    if (play.time > now + kClientClockAheadMax) play.time = now;
  }
  co_return co_await plays_.write(std::move(who), std::move(plays), deadline);
}

Task<Result<void>> StoredListeners::add_base_counts(Principal who, std::vector<core::BaseCount> counts,
                                                    Deadline deadline) {
  if (counts.empty()) co_return Result<void>();
  const auto before = co_await annotations_.recent(who, deadline);
  const auto latest = clock_.wall_now() + kClientClockAheadMax;
  std::set<core::SongId> new_songs;
  std::map<std::string, std::vector<core::BaseCount>> by_part;
  for (auto count : counts) {
    count.plays = std::min(count.plays, core::kBasePlaysMax);
    count.included = std::min(count.included, count.plays);
    if (count.last_played < kEarliestPlay || count.last_played > latest) count.last_played.reset();
    const core::BaseCount none{count.song};
    if (count == none) continue;
    if (before->base_count(count.song) == none) new_songs.insert(count.song);
    by_part[count_part(count.song)].push_back(count);
  }
  if (!new_songs.empty() && before->mark_count().base_counts + new_songs.size() > core::kBaseCountsMax)
    co_return over_limit(core::kBaseCountsMax, "songs with imported play counts per user");
  AnnotationCache::Changes changes;
  for (const auto& part : by_part) {
    changes[part.first] = [&part](Document& document, const NextStamp& next) {
      for (const auto& count : part.second) merge_base_count(count, document, next);
      return Result<void>();
    };
  }
  co_return co_await annotations_.edit(std::move(who), std::move(changes), deadline);
}

Task<Result<core::Selection>> StoredListeners::select(Principal who, core::SelectionRequest request,
                                                      Deadline deadline) {
  KADENZA_CO_TRY(const auto current, co_await annotations_.current(who, false, deadline));
  KADENZA_CO_TRY(auto groups, co_await library_.groups(deadline));
  if (!request.grouped) groups = groups->ungrouped();
  auto items = ranked(*core::across_groups(current.snapshot, groups), request);
  std::erase_if(items,
                [&](const AnnotatedItem& one) { return groups->replacement_of(one.item).has_value(); });
  const auto is_ranked = [&](const AnnotatedItem& one) {
    return rank_of(one.annotation, request.order).first != 0;
  };
  if (!current.complete && std::ranges::none_of(current.snapshot->all(), is_ranked)) co_return unproven();
  core::Selection selection;
  std::set<ItemRef> seen;
  std::vector<AnnotatedItem> retired;
  std::vector<ItemRef> successors;
  const auto wanted = std::min(request.offset, items.size()) + std::min(request.limit, items.size()) + 1;
  for (std::size_t begin = 0; begin < items.size() && seen.size() < wanted;) {
    const auto count = std::min({items.size() - begin, wanted - seen.size(), kLookupBatch});
    core::LookupRequest lookup;
    lookup.grouped = request.grouped;
    lookup.with_removed = true;
    for (std::size_t i = 0; i < count; ++i) add_to_lookup(lookup, items[begin + i].item);
    KADENZA_CO_TRY(auto found, co_await library_.lookup(std::move(lookup), deadline));
    for (std::size_t i = 0; i < count; ++i) {
      if (i < found.songs.size() && found.songs[i] && found.songs[i]->removed) {
        if (seen.size() >= request.offset && seen.size() - request.offset < request.limit &&
            selection.removed.size() < request.limit)
          move_found(found.songs, i, selection.removed);
        continue;
      }
      const auto item = current_ref(found, request.kind, i);
      if (item && *item != items[begin + i].item && groups->copies_of(items[begin + i].item).empty()) {
        retired.push_back(items[begin + i]);
        successors.push_back(*item);
      }
      if (!item || !seen.insert(*item).second || seen.size() <= request.offset) continue;
      selection.more = seen.size() - request.offset > request.limit;
      if (selection.more) break;
      move_found(found.songs, i, selection.songs);
      move_found(found.albums, i, selection.albums);
      move_found(found.artists, i, selection.artists);
    }
    begin += count;
  }
  // If this fails, the next selection tries again. A stale star must not be written back.
  who.receipt = {};
  if (current.complete)
    (void)co_await follow_successors(std::move(who), std::move(retired), std::move(successors), deadline);
  co_return selection;
}

/// Moves stars and ratings from ids that a correction retired to their successors.
Task<Result<void>> StoredListeners::follow_successors(Principal who, std::vector<AnnotatedItem> retired,
                                                      std::vector<ItemRef> successors, Deadline deadline) {
  std::vector<core::Mark> added;
  std::vector<core::Mark> removed;
  for (std::size_t i = 0; i < retired.size(); ++i) {
    const auto& old = retired[i].annotation;
    core::Mark moved{successors[i], std::nullopt, std::nullopt, old.starred};
    if (old.starred) moved.starred = true;
    if (old.rating > 0) moved.rating = old.rating;
    if (!sets_something(moved)) continue;
    added.push_back(moved);
    removed.push_back({retired[i].item, false, 0, std::nullopt});
  }
  if (added.empty()) co_return Result<void>();
  KADENZA_CO_TRY_VOID(co_await mark(who, std::move(added), deadline));
  co_return co_await mark(std::move(who), std::move(removed), deadline);
}

}  // namespace kadenza::services::listeners
