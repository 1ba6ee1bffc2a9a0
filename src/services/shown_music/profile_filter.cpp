// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/shown_music/profile_filter.hpp"

#include <algorithm>
#include <tuple>

#include "core/blocking.hpp"

namespace kadenza::services::shown_music {
namespace {

constexpr std::size_t kSourcePageSongs = 500;
/// What a selection costs in the cache beside its songs, so that empty ones are evicted too.
constexpr std::size_t kSelectionCost = 2'000;

bool have_same_songs(const core::Collections& a, const core::Collections& b) {
  const auto facts = [](const core::Collections::Folder& folder) {
    return std::tie(folder.number, folder.owner, folder.browsable, folder.songs);
  };
  return std::ranges::equal(a.folders, b.folders, {}, facts, facts);
}

}  // namespace

/// What it has read stays after a timeout, so a retry goes on from there.
core::Task<core::Result<void>> ProfileFilter::update_index(core::Deadline deadline) {
  for (bool more = true; more;) {
    KADENZA_CO_TRY(const auto changes,
                   co_await parts_.library.song_changes(index_.last_change(), kSourcePageSongs, deadline));
    more = changes.written.size() == kSourcePageSongs;
    if (changes.last == index_.last_change()) break;
    co_await core::run_on(parts_.blocking, [&] { index_.apply(changes); });
  }
  co_return core::Result<void>();
}

core::Task<core::Result<std::shared_ptr<const core::ShownMusic>>> ProfileFilter::shown_to(
    core::Principal who, core::Deadline deadline) {
  const std::string field = parts_.profile_of(who)[core::kHiddenField];
  auto hidden = core::HiddenSources::parse(field);
  if (hidden.empty()) co_return nullptr;
  const auto collections = co_await parts_.collections();
  KADENZA_CO_TRY(const auto totals, co_await parts_.library.totals(deadline));
  KADENZA_CO_TRY(const auto groups, co_await parts_.library.groups(deadline));
  const auto key = who.user + '\n' + field;
  const auto cached = [&]() -> std::shared_ptr<const core::ShownMusic> {
    const auto old = selections_.get(key);
    const bool is_current = old && old->version >= totals.version && old->shown->groups == groups &&
                            have_same_songs(*old->collections, *collections);
    return is_current ? old->shown : nullptr;
  };
  if (auto shown = cached()) co_return shown;
  KADENZA_CO_TRY(const auto turn, co_await index_turn_.acquire(deadline - parts_.clock.now()));
  if (auto shown = cached()) co_return shown;  // a page asks for several lists at once
  KADENZA_CO_TRY_VOID(co_await update_index(deadline));
  auto shown = co_await core::run_on(parts_.blocking, [&] {
    return std::make_shared<const core::ShownMusic>(
        index_.select(who.user, std::move(hidden), *collections, groups));
  });
  selections_.put(key, {shown, collections, totals.version},
                  std::min(kSelectionCost + shown->copies.size(), kCachedSongsMax));
  co_return shown;
}

}  // namespace kadenza::services::shown_music
