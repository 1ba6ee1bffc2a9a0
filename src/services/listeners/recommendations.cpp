// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "core/identity.hpp"
#include "services/listeners/parallel.hpp"
#include "services/listeners/playlist_document.hpp"
#include "services/listeners/similarity.hpp"
#include "services/listeners/stored_listeners.hpp"

namespace kadenza::services::listeners {
namespace {

using core::ItemRef;
using core::Result;
using core::Song;
using core::SongId;
using core::SongListRequest;
using core::Task;

constexpr std::size_t kArtistSongsMax = 5'000;
constexpr std::size_t kNamesSampled = 3;
constexpr std::uint32_t kSampleSongs = 200;
constexpr std::uint32_t kCreditSongs = 50;
constexpr std::size_t kPlaysConsidered = 5'000;
constexpr std::size_t kPlaylistsSampled = 48;
constexpr std::size_t kSampledPlaylistSongsMax = 500;
constexpr std::size_t kTiedSongsMax = 1'000;
constexpr std::size_t kContributorsSampled = 8;
/// For what may need other nodes. A radio does without it rather than wait.
constexpr auto kEvidenceTimeout = std::chrono::seconds(2);

/// Keeps at most `count`, in random order.
template <class T>
void keep_random(std::vector<T>& items, std::size_t count, core::Random& random) {
  count = std::min(count, items.size());
  for (std::size_t i = 0; i < count; ++i) std::swap(items[i], items[i + random.below(items.size() - i)]);
  items.resize(count);
}

Task<Result<std::vector<Song>>> artist_songs(core::MusicLibrary& library, core::ArtistId id,
                                             std::size_t limit, core::Deadline deadline) {
  core::LookupRequest lookup;
  lookup.artists.push_back(id);
  KADENZA_CO_TRY(const auto found, co_await library.lookup(std::move(lookup), deadline));
  const auto& artist = found.artists.front();
  if (!artist) co_return core::fail(core::Errc::kNotFound, "There is no artist with this id.");
  SongListRequest request;
  request.artist = artist->id;
  request.page.limit = core::kPageLimitMax;
  std::vector<Song> songs;
  do {
    KADENZA_CO_TRY(auto page, co_await library.songs(request, deadline));
    std::ranges::move(page.items, std::back_inserter(songs));
    request.page.cursor = std::move(page.next);
  } while (!request.page.cursor.empty() && songs.size() < limit);
  co_return songs;
}

Task<Result<std::vector<Song>>> seed_songs(core::MusicLibrary& library, ItemRef seed,
                                           core::Deadline deadline) {
  if (seed.kind == core::ItemKind::kArtist) {
    const core::ArtistId id{seed.id.bytes};
    co_return co_await artist_songs(library, id, core::kPageLimitMax, deadline);
  }
  if (seed.kind == core::ItemKind::kAlbum) {
    const core::AlbumId id{seed.id.bytes};
    KADENZA_CO_TRY(auto album, co_await library.album(id, deadline));
    co_return std::move(album.songs);
  }
  const SongId id{seed.id.bytes};
  KADENZA_CO_TRY(auto song, co_await library.song(id, deadline));
  co_return std::vector<Song>(1, song);
}

enum class SampleBy : std::uint8_t { kArtist, kGenre };

/// Adds random songs of the main artists or genres.
Task<Result<void>> add_samples(core::MusicLibrary& library, SampleBy by, const NameShares& shares,
                               core::Random& random, std::vector<Song>& songs, core::Deadline deadline) {
  const auto names = main_names(shares, kNamesSampled, random);
  for (const auto& name : names) {
    SongListRequest sample;
    sample.order = SongListRequest::Order::kRandom;
    sample.seed = random.next();
    sample.page.limit = kSampleSongs;
    if (by == SampleBy::kArtist) {
      sample.artist = core::artist_id(name);
    } else {
      sample.genre = name;
    }
    auto page = co_await library.songs(sample, deadline);
    if (!page && page.error().code != core::Errc::kNotFound) co_return std::unexpected(page.error());
    if (page) std::ranges::move(page->items, std::back_inserter(songs));
  }
  co_return Result<void>();
}

/// Only the search index finds songs by their credits.
Task<void> add_credited(core::MusicLibrary& library, const NameShares& credits, core::Random& random,
                        std::vector<Song>& songs, core::Deadline deadline) {
  const auto names = main_names(credits, kNamesSampled, random);
  for (const auto& name : names) {
    core::SearchRequest request;
    request.query = name;
    request.songs = kCreditSongs;
    request.albums = request.artists = 0;
    auto found = co_await library.search(std::move(request), deadline);
    if (!found) continue;
    for (auto& match : found->songs) songs.push_back(std::move(match.item));
  }
}

}  // namespace

Task<std::vector<std::vector<SongId>>> StoredListeners::sample_playlists(Principal who, core::Random& random,
                                                                         Deadline deadline) {
  const auto by = std::min<Deadline>(deadline, clock_.now() + kEvidenceTimeout);
  who.receipt = {};
  auto listed = co_await playlists(who, by);
  std::vector<std::vector<SongId>> sample;
  if (!listed) co_return sample;
  std::erase_if(*listed, [](const auto& info) {
    return info.smart || info.song_count < 2 || info.song_count > kSampledPlaylistSongsMax;
  });
  keep_random(*listed, kPlaylistsSampled, random);
  const IndexedJob read = [&](std::size_t i) -> Task<Result<void>> {
    const auto known = co_await readable_playlist(who, (*listed)[i].id, by);
    if (known) sample.push_back(playlist_songs(**known));
    co_return Result<void>();
  };
  (void)co_await in_parallel(listed->size(), read);
  co_return sample;
}

Task<Result<std::vector<Song>>> StoredListeners::similar_songs(Principal who, ItemRef seed, std::size_t limit,
                                                               Deadline deadline) {
  std::vector<Song> seeds;
  if (seed.kind == core::ItemKind::kPlaylist) {
    const core::PlaylistId id{seed.id.bytes};
    KADENZA_CO_TRY(auto list, co_await playlist(who, id, deadline));
    for (auto& entry : list.entries) seeds.push_back(std::move(entry.song));
  } else {
    KADENZA_CO_TRY(seeds, co_await seed_songs(library_, seed, deadline));
  }
  std::erase_if(seeds, [](const Song& song) { return is_spoken_word(song.tags); });
  if (seeds.empty()) co_return seeds;
  auto profile = profile_of(seeds);
  core::SeededRandom random(std::hash<core::Digest>{}(random_id()));

  std::vector<Song> candidates;
  KADENZA_CO_TRY_VOID(
      co_await add_samples(library_, SampleBy::kArtist, profile.artists, random, candidates, deadline));
  // Seeds without a genre take those of their artists' other songs.
  if (profile.genres.empty()) profile.genres = profile_of(candidates).genres;
  KADENZA_CO_TRY_VOID(
      co_await add_samples(library_, SampleBy::kGenre, profile.genres, random, candidates, deadline));
  const auto by = std::min<Deadline>(deadline, clock_.now() + kEvidenceTimeout);
  co_await add_credited(library_, profile.credits, random, candidates, by);

  const auto lists = co_await sample_playlists(who, random, deadline);
  const auto mine = co_await annotations_.recent(std::move(who), deadline);
  auto ties = song_ties(profile, mine->history(0, kPlaysConsidered), lists);
  core::LookupRequest lookup;
  lookup.best_effort = true;
  for (const auto& [id, tie] : ties) lookup.songs.push_back(id);
  keep_random(lookup.songs, kTiedSongsMax, random);
  KADENZA_CO_TRY(auto found, co_await library_.lookup(std::move(lookup), deadline));
  for (auto& song : found.songs) {
    if (song) candidates.push_back(std::move(*song));
  }

  // An artist's radio plays that artist too.
  auto seen = seed.kind == core::ItemKind::kArtist ? std::set<SongId>() : profile.songs;
  std::vector<std::pair<double, Song>> scored;
  for (auto& song : candidates) {
    if (!seen.insert(song.id).second) continue;
    const double score = similarity(song, profile, ties[song.id], mine->of(ItemRef::of(song.id)));
    if (score > 0) scored.emplace_back(score, std::move(song));
  }
  co_return varied(std::move(scored), limit, random);
}

Task<Result<std::vector<core::Artist>>> StoredListeners::similar_artists(Principal who, core::ArtistId artist,
                                                                         std::size_t limit,
                                                                         Deadline deadline) {
  const auto seed = ItemRef::of(artist);
  KADENZA_CO_TRY(const auto songs, co_await similar_songs(std::move(who), seed, kSampleSongs, deadline));
  core::LookupRequest request;
  std::set<core::ArtistId> seen;
  seen.insert(artist);
  for (const auto& song : songs) {
    const auto id = song.artist_id();
    if (request.artists.size() < limit && seen.insert(id).second) request.artists.push_back(id);
  }
  KADENZA_CO_TRY(auto found, co_await library_.lookup(std::move(request), deadline));
  std::vector<core::Artist> similar;
  for (auto& one : found.artists) {
    if (one) similar.push_back(std::move(*one));
  }
  co_return similar;
}

Task<Result<std::vector<core::Album>>> StoredListeners::unplayed_albums(Principal who, std::size_t limit,
                                                                        Deadline deadline) {
  KADENZA_CO_TRY(auto totals, co_await library_.totals(deadline));
  std::erase_if(totals.contributors,
                [&](const std::string& name) { return name.empty() || name == who.user; });
  core::SeededRandom random(std::hash<core::Digest>{}(random_id()));
  keep_random(totals.contributors, kContributorsSampled, random);
  const auto mine = co_await annotations_.recent(std::move(who), deadline);
  std::vector<core::Album> albums;
  for (const auto& name : totals.contributors) {
    core::AlbumListRequest request;
    request.order = core::AlbumListRequest::Order::kRandom;
    request.seed = random.next();
    request.added_by = name;
    request.page.limit = kSampleSongs;
    KADENZA_CO_TRY(auto page, co_await library_.albums(request, deadline));
    for (auto& album : page.items) {
      if (mine->of(ItemRef::of(album.id)).plays == 0) albums.push_back(std::move(album));
    }
  }
  keep_random(albums, limit, random);
  co_return albums;
}

Task<Result<std::vector<Song>>> StoredListeners::top_songs(Principal who, core::ArtistId artist,
                                                           std::size_t limit, Deadline deadline) {
  KADENZA_CO_TRY(auto songs, co_await artist_songs(library_, artist, kArtistSongsMax, deadline));
  const auto mine = co_await annotations_.recent(std::move(who), deadline);
  std::ranges::stable_sort(songs, std::greater<>(), [&](const Song& song) {
    const auto annotation = mine->of(ItemRef::of(song.id));
    return std::tuple(annotation.plays, annotation.starred.has_value(), annotation.rating);
  });
  if (songs.size() > limit) songs.resize(limit);
  co_return songs;
}

}  // namespace kadenza::services::listeners
