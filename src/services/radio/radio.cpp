// SPDX-License-Identifier: AGPL-3.0-or-later

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <numeric>
#include <optional>
#include <set>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "core/blocking.hpp"
#include "core/other_copies.hpp"
#include "services/radio/recommender.hpp"
#include "services/radio/track_set.hpp"

namespace kadenza::services::radio {
namespace {

using core::ItemRef;
using core::Result;
using core::Song;
using core::SongId;
using core::SongListRequest;
using core::Task;

constexpr std::size_t kArtistSongsMax = 5'000, kSeedSongsMax = 500;
constexpr std::size_t kCreditsSearched = 3;
constexpr std::uint32_t kCreditSongs = 50;
constexpr std::size_t kPlaysConsidered = 5'000, kTiedSongsMax = 200;
/// For what may need other nodes. A radio does without it rather than wait.
constexpr auto kEvidenceTimeout = std::chrono::seconds(2);
constexpr auto kJustHeard = std::chrono::hours(6);
constexpr std::size_t kJustHeardMax = 300;
/// Albums and artists are ranked by their best few songs among so many.
constexpr std::size_t kResemblingSongs = 240, kSongsPerItem = 3;

Task<Result<std::vector<Song>>> artist_songs(core::MusicLibrary& library, core::ArtistId id,
                                             std::size_t limit, core::Deadline deadline) {
  core::LookupRequest lookup;
  lookup.artists.push_back(id);
  KADENZA_CO_TRY(const auto found, co_await library.lookup(std::move(lookup), deadline));
  const auto& artist = found.artists.front();
  if (!artist) co_return core::fail(core::Errc::kNotFound, "There is no artist with this id.");
  SongListRequest request;
  request.artist = artist->id;
  request.grouped = true;
  request.page.limit = core::kPageLimitMax;
  std::vector<Song> songs;
  do {
    KADENZA_CO_TRY(auto page, co_await library.songs(request, deadline));
    std::ranges::move(page.items, std::back_inserter(songs));
    request.page.cursor = std::move(page.next);
  } while (!request.page.cursor.empty() && songs.size() < limit);
  co_return songs;
}

/// `id_of` gives a song's album or artist, or none to skip it.
template <class Id, class IdOf>
std::vector<Id> best_items(const std::vector<Candidate>& candidates, std::size_t limit, IdOf id_of) {
  std::map<Id, std::vector<double>> costs;
  for (const auto& one : candidates) {
    if (const std::optional<Id> id = id_of(one.song)) costs[*id].push_back(one.cost);
  }
  std::multimap<double, Id> ranked;
  for (auto& [id, own] : costs) {
    std::ranges::sort(own);
    own.resize(kSongsPerItem, own.back() + 0.15);
    ranked.emplace(std::accumulate(own.begin(), own.end(), 0.0), id);
  }
  std::vector<Id> ids;
  for (const auto& [cost, id] : ranked) {
    if (ids.size() < limit) ids.push_back(id);
  }
  return ids;
}

/// The latest last.
std::vector<SongId> just_heard(const core::RadioRequest& request, const core::Annotations& mine,
                               const core::Groups& groups, core::WallTime now) {
  std::vector<SongId> heard;
  for (const auto& play : mine.history(0, kJustHeardMax)) {
    if (now - play.time < kJustHeard) heard.insert(heard.begin(), play.song);
  }
  if (request.seed.kind == core::ItemKind::kSong) heard.push_back({request.seed.id.bytes});
  heard.insert(heard.end(), request.heard.begin(), request.heard.end());
  for (auto& id : heard) id = groups.lead(id);
  return heard;
}

}  // namespace

Recommender::List<Song> Recommender::seed_songs(const Listener& listener, ItemRef seed) {
  std::vector<Song> songs;
  if (seed.kind == core::ItemKind::kArtist) {
    const core::ArtistId id{seed.id.bytes};
    KADENZA_CO_TRY(songs, co_await artist_songs(parts_.library, id, kSeedSongsMax, listener.deadline));
  } else if (seed.kind == core::ItemKind::kAlbum) {
    const core::AlbumId id{seed.id.bytes};
    KADENZA_CO_TRY(auto album, co_await parts_.library.grouped_album(id, listener.deadline));
    songs = std::move(album.songs);
  } else if (seed.kind == core::ItemKind::kPlaylist) {
    const core::PlaylistId id{seed.id.bytes};
    KADENZA_CO_TRY(auto list, co_await parts_.listeners.playlist(listener.who, id, listener.deadline));
    for (auto& entry : list.entries) songs.push_back(std::move(entry.song));
  } else {
    const SongId id{seed.id.bytes};
    KADENZA_CO_TRY(auto song, co_await core::song_or_replacement(parts_.library, id, listener.deadline));
    songs.push_back(std::move(song));
  }
  co_return songs;
}

Task<void> Recommender::add_ties(const Listener& listener, Search& search) {
  const auto by = std::min<Deadline>(listener.deadline, parts_.clock.now() + kEvidenceTimeout);
  core::SeededRandom random(search.query.salt);
  const auto lists = co_await parts_.listeners.sample_playlists(listener.who, random, by);
  for (const auto& [id, tie] : song_ties(search.profile, listener.mine->history(0, kPlaysConsidered), lists))
    search.ties[listener.groups->lead(id)] += tie;
  auto& named = search.query.named;
  for (const auto& [id, tie] : search.ties) named.push_back(id);
  std::ranges::sort(named, {}, [&](const SongId& id) { return shuffled_rank(id, search.query.salt); });
  named.resize(std::min(named.size(), kTiedSongsMax));
  // Only the search index finds songs by their credits.
  const auto names = main_names(search.profile.credits, kCreditsSearched);
  for (const auto& name : names) {
    core::SearchRequest request;
    request.query = name;
    request.songs = kCreditSongs;
    request.albums = request.artists = 0;
    const auto found = co_await parts_.library.search(std::move(request), by);
    if (!found) continue;
    for (const auto& match : found->songs) named.push_back(listener.groups->lead(match.item.id));
  }
}

/// A request continues the last radio if its seed is that one's first song or one of its last.
Recommender::List<Song> Recommender::radio(const Audience& audience, core::RadioRequest request,
                                           Deadline deadline) {
  const bool remembers = request.heard.empty() && request.seed.kind == core::ItemKind::kSong;
  if (remembers) {
    const SongId seed{request.seed.id.bytes};
    const auto last = last_radios_.get(audience.who.key()).value_or(LastRadio());
    const auto at = std::ranges::find(last.served, seed);
    if (at != last.served.end() && (at == last.served.begin() || last.served.end() - at <= 3)) {
      const auto earlier = std::span(last.heard).last(std::min(last.heard.size(), kJustHeardMax));
      request.heard.assign(earlier.begin(), earlier.end());
      request.heard.insert(request.heard.end(), last.served.begin(), at);
    }
    request.heard.push_back(seed);
  }
  KADENZA_CO_TRY(auto songs, co_await choose_radio(audience, request, deadline));
  if (remembers) {
    LastRadio last;
    last.heard = std::move(request.heard);
    // After a short list the library is exhausted, and the next radio starts afresh.
    if (songs.size() == request.limit)
      std::ranges::transform(songs, std::back_inserter(last.served), &Song::id);
    last_radios_.put(audience.who.key(), std::move(last));
  }
  co_return songs;
}

/// If nothing is left, the rules yield in steps: the older half of what was heard is forgotten again and
/// again, with an album's or playlist's own songs counting as the oldest. At last, only the song that plays
/// now is excluded.
Recommender::List<Song> Recommender::choose_radio(const Audience& audience, core::RadioRequest request,
                                                  Deadline deadline) {
  KADENZA_CO_TRY(const auto listener, co_await listener_of(audience.who, audience.filtered, deadline));
  KADENZA_CO_TRY(auto seeds, co_await seed_songs(listener, request.seed));
  auto search = search_for(listener, audience, seeds, request.limit, ++salt_);
  co_await add_ties(listener, search);
  const auto ids = just_heard(request, *listener.mine, *listener.groups, parts_.clock.wall_now());
  KADENZA_CO_TRY(auto heard, co_await songs_of(ids, deadline));
  // An artist's radio plays that artist too.
  if (request.seed.kind == core::ItemKind::kAlbum || request.seed.kind == core::ItemKind::kPlaylist)
    heard.insert(heard.begin(), seeds.begin(), seeds.end());
  if (request.seed.kind == core::ItemKind::kArtist) search.query.per_artist = request.limit;

  TrackSet seed_track(*listener.groups);
  if (request.seed.kind == core::ItemKind::kSong) seed_track.insert(seeds.front());
  const auto is_copy_of_seed = [&](const Candidate& one) {
    return one.song.id.bytes != request.seed.id.bytes && seed_track.contains(one.song);
  };
  std::set<SongId> excluded;
  search.exclude([&](const SongId& id) { return excluded.contains(id); });
  for (std::span<const Song> avoided = heard;; avoided = avoided.last(avoided.size() / 2)) {
    excluded.clear();
    if (!ids.empty()) excluded.insert(ids.back());
    for (const auto& song : avoided) excluded.insert(listener.groups->lead(song.id));
    KADENZA_CO_TRY(auto found, co_await candidates(listener, search));
    auto songs = co_await core::run_on(parts_.blocking, [&] {
      std::erase_if(found, is_copy_of_seed);
      return pick(std::move(found), avoided, request.limit, search.query.salt);
    });
    if (!songs.empty() || avoided.empty()) co_return songs;
  }
}

Recommender::List<Candidate> Recommender::resembling(const Audience& audience, ItemRef seed,
                                                     Deadline deadline) {
  KADENZA_CO_TRY(const auto listener, co_await listener_of(audience.who, audience.filtered, deadline));
  KADENZA_CO_TRY(auto seeds, co_await seed_songs(listener, seed));
  auto search = search_for(listener, audience, std::move(seeds), 0, 0);
  search.query.nearest = search.query.related = kResemblingSongs;
  search.query.per_artist = 2 * kSongsPerItem;
  search.query.other_artists = search.profile.artists.size() == 1;
  search.exclude([&](const SongId& id) { return search.profile.songs.contains(id); });
  co_await add_ties(listener, search);
  KADENZA_CO_TRY(auto found, co_await candidates(listener, search));
  std::erase_if(found, [](const Candidate& one) { return !one.resembles; });
  co_return found;
}

Recommender::List<core::Artist> Recommender::similar_artists(const Audience& audience, core::ArtistId artist,
                                                             std::size_t limit, Deadline deadline) {
  KADENZA_CO_TRY(const auto songs, co_await resembling(audience, ItemRef::of(artist), deadline));
  KADENZA_CO_TRY(const auto groups, co_await parts_.library.groups(deadline));
  core::LookupRequest request;
  request.grouped = true;
  request.artists = best_items<core::ArtistId>(songs, limit, [&](const Song& song) {
    const auto id = groups->lead(song.artist_id());
    return id == groups->lead(artist) ? std::nullopt : std::optional(id);
  });
  KADENZA_CO_TRY(auto found, co_await parts_.library.lookup(std::move(request), deadline));
  co_return present(std::move(found.artists));
}

Recommender::List<core::Album> Recommender::similar_albums(const Audience& audience, core::AlbumId album,
                                                           std::size_t limit, Deadline deadline) {
  KADENZA_CO_TRY(const auto songs, co_await resembling(audience, ItemRef::of(album), deadline));
  KADENZA_CO_TRY(const auto groups, co_await parts_.library.groups(deadline));
  core::LookupRequest request;
  request.grouped = true;
  request.albums = best_items<core::AlbumId>(songs, limit, [&](const Song& song) {
    const auto id = groups->lead(song.album_id().value_or(album));
    return id == groups->lead(album) ? std::nullopt : std::optional(id);
  });
  KADENZA_CO_TRY(auto found, co_await parts_.library.lookup(std::move(request), deadline));
  co_return present(std::move(found.albums));
}

Recommender::List<Song> Recommender::shuffle(const Audience& audience, std::size_t limit, Deadline deadline) {
  KADENZA_CO_TRY(const auto listener, co_await listener_of(audience.who, audience.filtered, deadline));
  auto search = search_for(listener, audience, {}, limit, ++salt_);
  search.query.any = limit + limit / 4 + 4;  // some may be copies of others
  KADENZA_CO_TRY(auto found, co_await candidates(listener, search));
  TrackSet tracks(*listener.groups);
  std::vector<Song> songs;
  for (auto& one : found) {
    if (songs.size() < limit && tracks.insert(one.song)) songs.push_back(std::move(one.song));
  }
  co_return songs;
}

Recommender::List<Song> Recommender::top_songs(core::Principal who, core::ArtistId artist, std::size_t limit,
                                               bool known_only, Deadline deadline) {
  KADENZA_CO_TRY(auto songs, co_await artist_songs(parts_.library, artist, kArtistSongsMax, deadline));
  KADENZA_CO_TRY(const auto listener, co_await listener_of(std::move(who), false, deadline));
  const auto rank = [&](const Song& song) {
    const auto annotation = listener.mine->of(ItemRef::of(song.id));
    return std::tuple(annotation.plays, annotation.starred.has_value(), annotation.rating);
  };
  if (known_only)
    std::erase_if(songs, [&](const Song& song) { return rank(song) <= std::tuple(0U, false, 2); });
  std::ranges::stable_sort(songs, std::greater<>(), rank);
  co_return co_await playable(std::move(songs), limit, deadline);
}

}  // namespace kadenza::services::radio
