// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <chrono>
#include <cmath>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "core/identity.hpp"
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
constexpr std::size_t kGenresSampled = 3;
constexpr std::uint32_t kSampleSongs = 200;
constexpr int kYearsAround = 5;
constexpr std::size_t kPlaysConsidered = 5'000;
/// Plays count as together within this many songs and this time.
constexpr std::size_t kNeighbourPlays = 3;
constexpr auto kNeighbourTime = std::chrono::minutes(30);

/// The share of the seed's songs that have each tag value.
struct Profile {
  std::map<std::string, double> genres;
  std::map<std::string, double> composers;
  std::set<core::ArtistId> artists;
  std::set<SongId> songs;
  int year = 0;  ///< the median; 0 = unknown
};

Profile profile_of(const std::vector<Song>& seeds) {
  Profile profile;
  std::vector<int> years;
  for (const auto& song : seeds) {
    const double share = 1.0 / static_cast<double>(seeds.size());
    for (const auto& genre : song.tags.genres) profile.genres[core::normalise(genre)] += share;
    for (const auto& name : song.tags.composers) profile.composers[core::normalise(name)] += share;
    profile.artists.insert(song.artist_id());
    profile.songs.insert(song.id);
    if (song.tags.year != 0) years.push_back(song.tags.year);
  }
  std::ranges::sort(years);
  if (!years.empty()) profile.year = years[years.size() / 2];
  return profile;
}

double overlap(const std::map<std::string, double>& shares, const std::vector<std::string>& values) {
  double sum = 0;
  for (const auto& value : values) {
    if (const auto found = shares.find(core::normalise(value)); found != shares.end()) sum += found->second;
  }
  return std::min(sum, 1.0);
}

/// How often each song was played next to one of the seed's.
std::map<SongId, int> played_together(const core::Annotations& annotations, const Profile& profile) {
  const auto plays = annotations.history(0, kPlaysConsidered);
  std::map<SongId, int> together;
  for (std::size_t i = 0; i < plays.size(); ++i) {
    if (!profile.songs.contains(plays[i].song)) continue;
    const auto end = std::min(plays.size(), i + kNeighbourPlays + 1);
    for (auto j = i - std::min(i, kNeighbourPlays); j < end; ++j) {
      if (j != i && std::chrono::abs(plays[j].time - plays[i].time) <= kNeighbourTime)
        ++together[plays[j].song];
    }
  }
  return together;
}

/// 0 = unrelated, or rated as disliked.
double similarity(const Song& song, const Profile& profile, int together, const core::Annotation& mine) {
  double score =
      4 * overlap(profile.genres, song.tags.genres) + 2 * overlap(profile.composers, song.tags.composers);
  score += std::min(together, 3);
  if (profile.artists.contains(song.artist_id())) score += 2;
  if (profile.year != 0 && song.tags.year != 0)
    score += std::max(0.0, 1 - std::abs(song.tags.year - profile.year) / (2.0 * kYearsAround));
  if (score == 0 || mine.rating == 1) return 0;
  return score + (mine.starred ? 0.5 : 0) + (mine.rating > 3 ? 0.5 : 0);
}

/// Best first, but each song of an artist lowers that artist's next, so that one artist does not fill it.
std::vector<Song> varied(std::vector<std::pair<double, Song>> scored, std::size_t limit) {
  const auto score = [](const auto& one) { return one.first; };
  std::ranges::stable_sort(scored, std::greater<>(), score);
  std::map<core::ArtistId, int> earlier;
  for (auto& [value, song] : scored) value /= 1 + 0.25 * earlier[song.artist_id()]++;
  std::ranges::stable_sort(scored, std::greater<>(), score);
  std::vector<Song> songs;
  for (std::size_t i = 0; i < std::min(limit, scored.size()); ++i)
    songs.push_back(std::move(scored[i].second));
  return songs;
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

/// Random samples of the seed's main genres, first artist and years.
std::vector<SongListRequest> samples_for(const Profile& profile, const Song& first, std::uint64_t random) {
  SongListRequest sample;
  sample.order = SongListRequest::Order::kRandom;
  sample.seed = random;
  sample.page.limit = kSampleSongs;
  std::vector<std::pair<std::string, double>> genres(profile.genres.begin(), profile.genres.end());
  std::ranges::stable_sort(genres, std::greater<>(), [](const auto& genre) { return genre.second; });
  std::vector<SongListRequest> samples;
  for (std::size_t i = 0; i < std::min(genres.size(), kGenresSampled); ++i) {
    samples.emplace_back(sample).genre = genres[i].first;
  }
  samples.emplace_back(sample).artist = first.artist_id();
  if (profile.year > kYearsAround) {
    sample.year_from = static_cast<std::uint16_t>(profile.year - kYearsAround);
    sample.year_to = static_cast<std::uint16_t>(profile.year + kYearsAround);
    samples.push_back(sample);
  }
  return samples;
}

}  // namespace

Task<Result<std::vector<Song>>> StoredListeners::similar_songs(Principal who, ItemRef seed, std::size_t limit,
                                                               Deadline deadline) {
  KADENZA_CO_TRY(const auto seeds, co_await seed_songs(library_, seed, deadline));
  if (seeds.empty()) co_return seeds;
  const auto profile = profile_of(seeds);
  const auto mine = co_await annotations_.recent(std::move(who), deadline);
  auto together = played_together(*mine, profile);

  std::map<SongId, Song> candidates;
  const auto samples = samples_for(profile, seeds.front(), std::hash<core::Digest>()(random_id()));
  for (const auto& sample : samples) {
    KADENZA_CO_TRY(const auto page, co_await library_.songs(sample, deadline));
    for (const auto& song : page.items) candidates.emplace(song.id, song);
  }
  core::LookupRequest lookup;
  for (const auto& [id, count] : together) lookup.songs.push_back(id);
  KADENZA_CO_TRY(const auto found, co_await library_.lookup(std::move(lookup), deadline));
  for (const auto& song : found.songs) {
    if (song) candidates.emplace(song->id, *song);
  }

  std::vector<std::pair<double, Song>> scored;
  for (auto& [id, song] : candidates) {
    // An artist's radio plays that artist too.
    if (seed.kind != core::ItemKind::kArtist && profile.songs.contains(id)) continue;
    const double score = similarity(song, profile, together[id], mine->of(ItemRef::of(id)));
    if (score > 0) scored.emplace_back(score, std::move(song));
  }
  co_return varied(std::move(scored), limit);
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
