// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/radio/recommender.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "core/blocking.hpp"
#include "services/radio/track_set.hpp"

namespace kadenza::services::radio {
namespace {

constexpr std::size_t kIndexPageSongs = 500;
/// A huge library is loaded over several requests, which choose from the part that is there.
constexpr auto kIndexLoadTime = std::chrono::seconds(4);
constexpr std::size_t kCandidatesPerPick = 4, kCandidatesMin = 40;
/// Beyond a list's length, to replace the copies that only their rows reveal.
constexpr std::size_t kSpareNeighbours = 16;
constexpr int kPathAttempts = 4;

double similarity_of(const SongIndex::Hit& hit) {
  return hit.distance ? 1 / (1 + std::pow(*hit.distance / 2.0, 2)) : 0;
}

}  // namespace

Recommender::List<SongIndex::Hit> Recommender::with_index(
    const std::function<std::vector<SongIndex::Hit>()>& work, Deadline deadline) {
  const auto began = parts_.clock.now();
  KADENZA_CO_TRY(const auto turn, co_await index_turn_.acquire(deadline - began));
  if (index_.last_change() == 0) {
    KADENZA_CO_TRY(const auto totals, co_await parts_.library.totals(deadline));
    index_.reserve(totals.songs);
  }
  while (parts_.clock.now() < began + kIndexLoadTime) {
    KADENZA_CO_TRY(const auto changes,
                   co_await parts_.library.song_changes(index_.last_change(), kIndexPageSongs, deadline));
    if (changes.last == index_.last_change()) break;
    co_await core::run_on(parts_.blocking, [&] { index_.apply(changes); });
  }
  co_return co_await core::run_on(parts_.blocking, [&] {
    if (!index_.update_sounds(parts_.sounds)) parts_.sounds.request_exchange();
    return work();
  });
}

core::Task<core::Result<Recommender::Listener>> Recommender::listener_of(core::Principal who, bool filtered,
                                                                         Deadline deadline) {
  KADENZA_CO_TRY(const auto groups, co_await parts_.library.groups(deadline));
  const auto own = co_await parts_.listeners.annotations(who, deadline);
  Listener listener{std::move(who), deadline, groups, core::across_groups(own, groups), nullptr};
  if (filtered) {
    KADENZA_CO_TRY(listener.shown, co_await parts_.filter.shown_to(listener.who, deadline));
  }
  co_return listener;
}

void Recommender::Search::exclude(std::function<bool(const core::SongId&)> excluded) {
  query.allows = [before = std::move(query.allows), test = std::move(excluded)](const core::SongId& id) {
    return !test(id) && before(id);
  };
}

Recommender::Search Recommender::search_for(const Listener& listener, const Audience& audience,
                                            std::vector<Song> seeds, std::size_t limit, std::uint64_t salt) {
  const auto is_spoken = [](const Song& song) { return is_spoken_word(song.tags); };
  const bool spoken = !seeds.empty() && std::ranges::all_of(seeds, is_spoken);
  if (!spoken) std::erase_if(seeds, is_spoken);
  std::vector<Style> styles(seeds.size());
  std::ranges::transform(seeds, styles.begin(), style_of, &Song::tags);
  auto genres = audience.skipped_genres;
  std::erase_if(genres, [&](const auto& genre) {
    return 2 * std::ranges::count_if(styles, std::bind_front(&GenreList::matches, GenreList({genre}))) >
           std::ssize(styles);
  });
  const GenreList skipped(genres);
  std::erase_if(seeds, [&](const Song& song) { return skipped.matches(style_of(song.tags)); });

  Search search;
  search.profile = profile_of(seeds);
  auto& query = search.query;
  query.seeds.assign(search.profile.songs.begin(), search.profile.songs.end());
  query.allows_style = [spoken, skipped](const Style& style) {
    return (spoken || !style.spoken) && !skipped.matches(style);
  };
  query.allows = [&listener](const core::SongId& id) {
    return listener.groups->lead(id) == id && listener.accepts(id);
  };
  query.nearest = std::max(kCandidatesMin, kCandidatesPerPick * limit);
  query.per_artist = 2 + limit / 2;
  query.related = query.nearest / 2;
  query.genres = GenreList(main_names(search.profile.genres, 3));
  query.any = limit + 4;
  query.salt = salt;
  return search;
}

Recommender::List<Candidate> Recommender::candidates(const Listener& listener, const Search& search) {
  KADENZA_CO_TRY(auto found, co_await find_playable(search.query, *listener.groups, listener.deadline));
  co_return co_await core::run_on(parts_.blocking, [&] {
    std::vector<Candidate> rated;
    rated.reserve(found.size());
    for (auto& [hit, song] : found) {
      if (!song) continue;
      const auto tie = search.ties.find(hit.id);
      rated.push_back(
          rate(std::move(*song), hit, search.profile, tie == search.ties.end() ? 0 : tie->second,
               search.uses_taste ? listener.mine->of(core::ItemRef::of(hit.id)) : core::Annotation()));
    }
    return rated;
  });
}

Recommender::List<core::Song> Recommender::songs_of(std::vector<core::SongId> ids, Deadline deadline) {
  core::LookupRequest request;
  request.songs = std::move(ids);
  request.best_effort = true;
  KADENZA_CO_TRY(auto found, co_await parts_.library.lookup(std::move(request), deadline));
  co_return present(std::move(found.songs));
}

Recommender::List<core::SonicMatch> Recommender::sonic_neighbours(core::SongId song, std::size_t limit,
                                                                  Deadline deadline) {
  KADENZA_CO_TRY(const auto seed, co_await parts_.library.song(song, deadline));
  KADENZA_CO_TRY(const auto groups, co_await parts_.library.groups(deadline));
  SongIndex::Query query;
  query.seeds = {song};
  query.allows = [&](const core::SongId& id) { return groups->lead(id) == id && id != groups->lead(song); };
  query.nearest = limit + kSpareNeighbours;
  KADENZA_CO_TRY(auto found, co_await find_playable(std::move(query), *groups, deadline));
  std::ranges::stable_sort(found, {}, [](const Found& one) { return one.hit.distance; });
  TrackSet tracks(*groups);
  tracks.insert(seed);
  std::vector<core::SonicMatch> matches;
  for (auto& [hit, copy] : found) {
    if (matches.size() < limit && copy && tracks.insert(*copy))
      matches.push_back({std::move(*copy), similarity_of(hit)});
  }
  co_return matches;
}

/// Steps that cannot be played, or that repeat a track, are replaced a few times and then left out.
Recommender::List<core::SonicMatch> Recommender::sonic_path(core::SongId from, core::SongId to,
                                                            std::size_t limit, Deadline deadline) {
  KADENZA_CO_TRY(const auto first, co_await parts_.library.song(from, deadline));
  KADENZA_CO_TRY(const auto last, co_await parts_.library.song(to, deadline));
  KADENZA_CO_TRY(const auto groups, co_await parts_.library.groups(deadline));
  std::vector<core::SonicMatch> matches(1, {first, 1});
  if (from == to) co_return matches;
  std::set<core::SongId> excluded;
  for (const auto& end : {from, to}) excluded.insert(groups->lead(end));
  const std::function find = [&] {
    const auto allows = [&](const core::SongId& id) {
      return groups->lead(id) == id && !excluded.contains(id);
    };
    return index_.path(from, to, std::clamp<std::size_t>(limit, 2, core::kSonicPathSongsMax) - 2, allows);
  };
  for (int attempt = 1;; ++attempt) {
    KADENZA_CO_TRY(auto hits, co_await with_index(find, deadline));
    const double last_similarity = similarity_of(hits.back());
    hits.pop_back();
    KADENZA_CO_TRY(auto steps, co_await with_songs(std::move(hits), *groups, deadline));
    TrackSet tracks(*groups);
    tracks.insert(first);
    tracks.insert(last);
    matches.resize(1);
    for (auto& [hit, copy] : steps) {
      if (copy && tracks.insert(*copy)) {
        matches.push_back({std::move(*copy), similarity_of(hit)});
      } else {
        excluded.insert(hit.id);
      }
    }
    if (matches.size() <= steps.size() && attempt < kPathAttempts) continue;
    matches.push_back({last, last_similarity});
    co_return matches;
  }
}

}  // namespace kadenza::services::radio
