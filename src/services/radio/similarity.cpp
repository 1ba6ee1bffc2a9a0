// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/radio/similarity.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <string_view>

#include <fmt/format.h>

#include "core/folded_names.hpp"
#include "core/identity.hpp"
#include "core/text.hpp"

namespace kadenza::services::radio {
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
/// In a genre, an album or a title: most Christmas albums have a genre such as Jazz.
constexpr auto kChristmasWords =
    std::to_array<std::string_view>({"christmas", " xmas", "x-mas", "navidad", "navide", "villancico",
                                     "weihnacht", "de noël", "|noel|", "|holidays|", "di natale"});
constexpr auto kChapterWords =
    std::to_array<std::string_view>({"chapter ", "capítulo ", "capitulo ", "kapitel ", "chapitre ",
                                     "capitolo ", "глава ", "episode ", "episodio "});

/// Normalised, without placeholders.
std::set<std::string> telling_names(const std::vector<std::string>& values) {
  std::set<std::string> names;
  for (const auto& value : values) {
    auto name = core::normalise(value);
    if (!std::ranges::contains(kPlaceholderNames, name)) names.insert(std::move(name));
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
    if (const auto found = shares.find(core::fold_name(name)); found != shares.end())
      sum += found->second.share;
  }
  return std::min(sum, 1.0);
}

bool has_numbered(std::string_view title, std::string_view word) {
  const auto at = title.find(word);
  return at != std::string_view::npos && title.find_first_of("0123456789", at) == at + word.size();
}

/// All three are normalised.
bool names_spoken_word(const std::set<std::string>& genres, const std::string& album,
                       const std::string& title) {
  for (const auto& genre : genres) {
    if (std::ranges::any_of(kSpokenGenreParts, [&](auto part) { return genre.contains(part); })) return true;
    if (std::ranges::contains(kSpokenGenres, genre)) return true;
  }
  if (album.contains("abridged)") || album.contains("audiobook")) return true;
  return std::ranges::any_of(kChapterWords, [&](auto word) {
    return has_numbered(title, word) ||
           (genres.empty() && title.contains(word) && !title.contains(std::string(word) + '('));
  });
}

std::string genre_words(std::string_view genre) {
  std::string words = " ";
  for (const auto& word : core::folded_words(genre)) words += word + ' ';
  return words;
}

int first_release_year(const core::Tags& tags) {
  return core::parse_integer<int>(tags.original_date.substr(0, 4)).value_or(tags.year);
}

void add_shares(NameShares& shares, const std::set<std::string>& names, double share) {
  for (const auto& name : names)
    shares.try_emplace(core::fold_name(name), NameShare{name}).first->second.share += share;
}

}  // namespace

SeedProfile profile_of(const std::vector<core::Song>& seeds) {
  SeedProfile profile;
  std::vector<int> years;
  for (const auto& song : seeds) {
    const double share = 1.0 / static_cast<double>(seeds.size());
    add_shares(profile.genres, telling_names(song.tags.genres), share);
    add_shares(profile.artists, artist_names(song.tags), share);
    add_shares(profile.credits, credit_names(song.tags), share);
    profile.songs.insert(song.id);
    if (const int year = first_release_year(song.tags); year != 0) years.push_back(year);
  }
  std::ranges::sort(years);
  if (!years.empty()) profile.year = years[years.size() / 2];
  return profile;
}

std::vector<std::string> main_names(const NameShares& shares, std::size_t count) {
  std::multimap<double, std::string, std::greater<>> ranked;
  for (const auto& [key, one] : shares) ranked.emplace(one.share, one.name);
  std::vector<std::string> names;
  for (const auto& [share, name] : ranked) {
    if (names.size() < count) names.push_back(name);
  }
  return names;
}

bool is_spoken_word(const core::Tags& tags) {
  return names_spoken_word(telling_names(tags.genres), core::normalise(tags.album),
                           core::normalise(tags.title));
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

double tag_evidence(const core::Song& song, const SeedProfile& profile, double tie) {
  auto people = artist_names(song.tags);
  people.merge(credit_names(song.tags));
  return 4 * overlap(profile.genres, telling_names(song.tags.genres)) + 2 * overlap(profile.artists, people) +
         2 * overlap(profile.credits, people) + std::min(tie, 4.0);
}

double era_match(const core::Song& song, const SeedProfile& profile) {
  const int year = first_release_year(song.tags);
  return profile.year == 0 || year == 0 ? 0
                                        : std::max(0.0, 1 - std::abs(year - profile.year) / kYearsApartMax);
}

Style style_of(const core::Tags& tags) {
  const auto album = core::normalise(tags.album), title = core::normalise(tags.title);
  Style style{.spoken = names_spoken_word(telling_names(tags.genres), album, title)};
  for (const auto& genre : tags.genres)
    style.genres += fmt::format("{}|{}|", genre_words(genre), core::fold_name(genre));
  const auto text = style.genres + ' ' + album + ' ' + title;
  if (std::ranges::any_of(kChristmasWords, [&](auto word) { return text.contains(word); }))
    style.genres += " christmas |christmas|";
  return style;
}

GenreList::GenreList(const std::vector<std::string>& genres) {
  for (const auto& genre : genres) {
    patterns_.push_back(fmt::format("|{}|", core::fold_name(genre)));
    if (auto words = genre_words(genre); words.size() > 1) patterns_.push_back(std::move(words));
  }
}

bool GenreList::matches(const Style& style) const {
  return std::ranges::any_of(patterns_, [&](const auto& pattern) { return style.genres.contains(pattern); });
}

std::string artist_key(const core::Song& song) {
  const std::string name(song.tags.main_artist());
  return telling_names({name}).empty() ? song.id.text() : core::fold_name(name);
}

std::string version_key(const core::Song& song) {
  std::string_view title = song.tags.title;
  for (const std::string_view opening : {" - ", "[", "("}) {
    const auto at = title.rfind(opening);
    if (at != std::string_view::npos && at > 0 &&
        (core::variant_marks(title.substr(at)) != 0 ||
         has_numbered(core::lower_ascii(title.substr(at)), "take ")))
      title = title.substr(0, at);
  }
  const auto folded = core::fold_title(title);
  return core::is_placeholder(folded) ? song.id.text()
                                      : fmt::format("{}\n{}\n{}", artist_key(song), folded, song.tags.work);
}

}  // namespace kadenza::services::radio
