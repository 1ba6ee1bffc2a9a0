// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/similarity.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <string_view>

#include "core/identity.hpp"

namespace kadenza::services::listeners {
namespace {

constexpr double kYearsApartMax = 10;
/// Plays count as together within this many songs and this time.
constexpr std::size_t kNeighbourPlays = 3;
constexpr auto kNeighbourTime = std::chrono::minutes(30);
/// Two such plays make a tie. One may be chance, as in a shuffle of the whole library.
constexpr double kNeighbourWeight = 0.5;
/// A longer playlist says less about each pair of its songs.
constexpr double kFocusedPlaylistSongs = 50;

constexpr auto kPlaceholderNames = std::to_array<std::string_view>(
    {"", "unknown", "[unknown]", "unknown artist", "unknown genre", "various", "various artists", "other",
     "misc", "genre", "none", "traditional", "anonymous", "desconocido", "artista desconocido",
     "varios artistas", "otros"});
constexpr auto kSpokenGenreParts = std::to_array<std::string_view>(
    {"audiobook", "audio book", "audiolibro", "audio-book",    "audiolivro",  "hörbuch",     "hörbücher",
     "hoerbuch",  "hörspiel",   "hoerspiel",  "livre audio",   "luisterboek", "ljudbok",     "аудиокниг",
     "podcast",   "spoken",     "speech",     "audio theatre", "audio drama", "radio drama", "radio play",
     "lecture",   "interview",  "sermon",     "stand-up",      "fiction",     "biography",   "non-music"});
/// Only as the whole genre: "Comedy Rock" and "Dub Poetry" are music.
constexpr auto kSpokenGenres =
    std::to_array<std::string_view>({"book", "books", "comedy", "humor", "humour", "poetry", "news", "talk"});
constexpr auto kChapterWords =
    std::to_array<std::string_view>({"chapter ", "capítulo ", "capitulo ", "kapitel ", "chapitre ",
                                     "capitolo ", "глава ", "episode ", "episodio "});

/// Normalised, without placeholders.
std::set<std::string> telling_names(const std::vector<std::string>& values) {
  std::set<std::string> names;
  for (const auto& value : values) {
    auto name = core::normalise(value);
    if (std::ranges::find(kPlaceholderNames, name) == kPlaceholderNames.end()) names.insert(std::move(name));
  }
  return names;
}

std::set<std::string> artist_names(const core::Tags& tags) {
  auto names = telling_names(tags.credited_artists());
  if (!tags.compilation) names.merge(telling_names(tags.listed_artists()));
  return names;
}

std::set<std::string> credit_names(const core::Tags& tags) {
  auto names = tags.composers;
  names.insert(names.end(), tags.conductors.begin(), tags.conductors.end());
  for (const auto& performer : tags.performers)
    names.push_back(performer.substr(0, performer.find(" (")));  // "Name (violin)"
  return telling_names(names);
}

double overlap(const NameShares& shares, const std::set<std::string>& names) {
  double sum = 0;
  for (const auto& name : names) {
    if (const auto found = shares.find(name); found != shares.end()) sum += found->second;
  }
  return std::min(sum, 1.0);
}

bool has_numbered(std::string_view title, std::string_view word) {
  const auto at = title.find(word);
  return at != std::string_view::npos && title.find_first_of("0123456789", at) == at + word.size();
}

/// A factor from 0.7 to 1.3.
double score_jitter(core::Random& random) {
  return 0.7 + static_cast<double>(random.below(601)) / 1000;
}

}  // namespace

SeedProfile profile_of(const std::vector<core::Song>& seeds) {
  SeedProfile profile;
  std::vector<int> years;
  for (const auto& song : seeds) {
    const double share = 1.0 / static_cast<double>(seeds.size());
    for (const auto& name : telling_names(song.tags.genres)) profile.genres[name] += share;
    for (const auto& name : artist_names(song.tags)) profile.artists[name] += share;
    for (const auto& name : credit_names(song.tags)) profile.credits[name] += share;
    profile.songs.insert(song.id);
    if (song.tags.year != 0) years.push_back(song.tags.year);
  }
  std::ranges::sort(years);
  if (!years.empty()) profile.year = years[years.size() / 2];
  return profile;
}

std::vector<std::string> main_names(const NameShares& shares, std::size_t count, core::Random& random) {
  std::multimap<double, std::string, std::greater<>> ranked;
  for (const auto& [name, share] : shares) ranked.emplace(share * score_jitter(random), name);
  std::vector<std::string> names;
  for (const auto& [share, name] : ranked) {
    if (names.size() < count) names.push_back(name);
  }
  return names;
}

bool is_spoken_word(const core::Tags& tags) {
  const auto genres = telling_names(tags.genres);
  for (const auto& genre : genres) {
    if (std::ranges::any_of(kSpokenGenreParts, [&](auto part) { return genre.contains(part); })) return true;
    if (std::ranges::find(kSpokenGenres, genre) != kSpokenGenres.end()) return true;
  }
  const auto album = core::normalise(tags.album);
  if (album.contains("abridged)") || album.contains("audiobook")) return true;
  const auto title = core::normalise(tags.title);
  return std::ranges::any_of(kChapterWords, [&](auto word) {
    return genres.empty() ? title.contains(word) : has_numbered(title, word);
  });
}

std::map<core::SongId, double> song_ties(const SeedProfile& profile, const std::vector<core::Play>& history,
                                         const std::vector<std::vector<core::SongId>>& playlists) {
  std::map<core::SongId, double> ties;
  std::set<std::size_t> neighbours;
  for (std::size_t i = 0; i < history.size(); ++i) {
    if (!profile.songs.contains(history[i].song)) continue;
    const auto end = std::min(history.size(), i + kNeighbourPlays + 1);
    for (auto j = i - std::min(i, kNeighbourPlays); j < end; ++j) {
      if (j != i && std::chrono::abs(history[j].time - history[i].time) <= kNeighbourTime)
        neighbours.insert(j);
    }
  }
  for (const auto play : neighbours) ties[history[play].song] += kNeighbourWeight;
  for (const auto& songs : playlists) {
    if (std::ranges::none_of(songs, [&](const auto& song) { return profile.songs.contains(song); })) continue;
    const double weight = 2 * std::min(1.0, kFocusedPlaylistSongs / static_cast<double>(songs.size()));
    for (const auto& song : songs) ties[song] += weight;
  }
  std::erase_if(ties, [](const auto& tie) { return tie.second < 1; });
  return ties;
}

double similarity(const core::Song& song, const SeedProfile& profile, double tie,
                  const core::Annotation& mine) {
  if (song.missing || mine.rating == 1 || is_spoken_word(song.tags)) return 0;
  auto people = artist_names(song.tags);
  people.merge(credit_names(song.tags));
  const double evidence = 4 * overlap(profile.genres, telling_names(song.tags.genres)) +
                          2 * overlap(profile.artists, people) + 2 * overlap(profile.credits, people) +
                          std::min(tie, 4.0);
  double bonus = (mine.starred ? 0.1 : 0) + (mine.rating > 3 ? 0.1 : 0);
  if (profile.year != 0 && song.tags.year != 0)
    bonus += 0.25 * std::max(0.0, 1 - std::abs(song.tags.year - profile.year) / kYearsApartMax);
  return evidence * (1 + bonus);
}

std::vector<core::Song> varied(std::vector<std::pair<double, core::Song>> scored, std::size_t limit,
                               core::Random& random) {
  using Ranking = std::multimap<double, core::Song*, std::greater<>>;
  Ranking jittered;
  for (auto& [score, song] : scored) jittered.emplace(score * score_jitter(random), &song);
  Ranking spread;
  std::map<core::ArtistId, std::set<std::string>> titles;
  for (const auto& [score, song] : jittered) {
    auto& taken = titles[song->artist_id()];
    const double penalty = 1 + 0.25 * static_cast<double>(taken.size());
    if (taken.insert(core::normalise(song->tags.qualified_title())).second)
      spread.emplace(score / penalty, song);
  }
  std::vector<core::Song> songs;
  for (const auto& [score, song] : spread) {
    if (songs.size() < limit) songs.push_back(std::move(*song));
  }
  return songs;
}

}  // namespace kadenza::services::listeners
