// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/importing/song_clues.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "core/identity.hpp"
#include "core/music_library.hpp"
#include "core/path_tags.hpp"

namespace kadenza::core::importing {
namespace {

constexpr std::size_t kSegmentsMax = 8;
constexpr std::size_t kQueriesMax = 5;
constexpr std::size_t kQueryWords = 12;
constexpr auto kSameDuration = std::chrono::seconds(2);
constexpr auto kOtherDuration = std::chrono::seconds(10);

constexpr std::array<std::string_view, 11> kGenericFolders{
    "", "music", "mymusic", "musica", "musik", "musique", "mp3", "songs", "audio", "downloads", "desktop"};
constexpr std::array<std::string_view, 6> kGenericTitles{"",      "track", "audiotrack",
                                                         "pista", "piste", "titel"};

/// Whether consecutive words spell `key`, so that "AC_DC" and "ACDC" both name AC/DC.
bool spells(const Words& words, std::string_view key) {
  for (auto first = words.begin(); first != words.end() && !key.empty(); ++first) {
    auto rest = key;
    for (auto word = first; word != words.end() && rest.starts_with(*word); ++word) {
      rest.remove_prefix(word->size());
      if (rest.empty()) return true;
    }
  }
  return false;
}

bool names_artist(const Song& song, const Words& words) {
  auto names = song.tags.credited_artists();
  names.push_back(song.tags.artist);
  if (song.tags.listed_artist() != kVariousArtists) names.emplace_back(song.tags.listed_artist());
  return std::ranges::any_of(names, [&](const std::string& name) {
    auto parts = words_of(name);
    if (parts.size() > 1 && parts.front() == "the") parts.erase(parts.begin());
    return spells(words, joined(parts));
  });
}

std::uint8_t versions_on(const Song& song, const std::string& album) {
  return versions_in(words_of(song.tags.title + ' ' + album));
}

bool may_be_other_recordings(const Song& a, const Song& b) {
  const auto apart = std::chrono::abs(a.properties.duration - b.properties.duration);
  if (key_of(plain_album(a.tags.album)) == key_of(plain_album(b.tags.album))) return apart > kOtherDuration;
  return apart > kSameDuration || versions_on(a, a.tags.album) != versions_on(b, b.tags.album);
}

bool is_number(std::string_view word) {
  return word.find_first_not_of("0123456789") == std::string_view::npos;
}

/// Where `name` has a dash, as offset and length.
std::vector<std::pair<std::size_t, std::size_t>> dashes_in(std::string_view name) {
  std::vector<std::pair<std::size_t, std::size_t>> found;
  const bool has_spaces = name.contains(' ');
  for (std::size_t at = 0; at < name.size() && found.size() < kSegmentsMax; ++at) {
    for (const std::string_view dash : {" - ", " – ", " — ", "-"}) {
      if (name.substr(at).starts_with(dash) && (dash != "-" || !has_spaces))
        found.emplace_back(at, dash.size());
    }
  }
  return found;
}

std::string query_of(std::string_view text) {
  std::string query;
  auto words = words_of(text, true);
  words.resize(std::min(words.size(), kQueryWords));
  for (const auto& word : words) {
    if (query.size() + word.size() < kQueryBytesMax) query += word + " ";
  }
  return query;
}

}  // namespace

SongClues::SongClues(const M3uEntry& entry)
    : label_(entry.label), album_(entry.album), duration_(entry.duration) {
  auto path = entry.location;
  std::ranges::replace(path, '\\', '/');
  if (path.starts_with("http")) path.erase(std::min(path.find('?'), path.size()));
  guess_ = tags_from_path(path);
  const auto slash = path.rfind('/');
  const auto folders = slash == std::string::npos ? std::string() : path.substr(0, slash);
  auto stem = path.substr(slash + 1);
  if (const auto dot = stem.rfind('.'); dot != std::string::npos && stem.size() - dot <= 5) stem.erase(dot);

  add_readings(label_);
  add_readings(stem);
  add_readings(guess_.title);
  all_words_ = words_of(fmt::format("{} {} {} {}", label_, entry.artist, folders, stem));
  folder_words_ = words_of(fmt::format("{} {} {}", album_, folders, stem));
  artist_given_ = !entry.artist.empty() || std::ranges::any_of(readings_, [](const Reading& reading) {
    return !reading.reversed && !std::ranges::all_of(reading.rest, is_number);
  });
  const auto parent = folders.substr(folders.rfind('/') + 1);
  bare_ =
      parent.ends_with(':') || std::ranges::find(kGenericFolders, key_of(parent)) != kGenericFolders.end();

  auto title = key_of(stem);
  const auto digits = title.find_last_not_of("0123456789") + 1;
  const auto number = title.substr(digits);
  title.erase(digits);
  title.erase(0, title.find_first_not_of("0123456789"));
  untitled_ = !number.empty() && number.size() <= 2 && (label_.empty() || key_of(label_) == key_of(stem)) &&
              std::ranges::find(kGenericTitles, title) != kGenericTitles.end();
  if (untitled_) guess_.track = static_cast<std::uint16_t>(std::stoi(number));
}

void SongClues::add_readings(std::string_view name) {
  const auto add = [this](Words title, const Words& rest, bool reversed) {
    // Up to two leading numbers may be disc and track.
    for (int numbers = 0; !title.empty(); ++numbers) {
      readings_.push_back({title, rest, reversed});
      if (numbers == 2 || !is_number(title.front()) || title.front().size() > 3) break;
      title.erase(title.begin());
    }
  };
  add(words_of(name), {}, false);
  for (const auto& [at, length] : dashes_in(name)) {
    const auto before = words_of(name.substr(0, at));
    const auto after = words_of(name.substr(at + length));
    add(after, before, false);
    add(before, after, true);
  }
}

std::vector<SongId> SongClues::exact_ids() const {
  const auto& album = album_.empty() ? guess_.album : album_;
  std::vector<SongId> ids;
  if (const auto dash = label_.find(" - "); dash != std::string::npos)
    ids.push_back(song_id(label_.substr(dash + 3), label_.substr(0, dash), album));
  ids.push_back(song_id(guess_.title, guess_.artist, album));
  return ids;
}

bool SongClues::agrees_with_track(const Song& song) const {
  const auto agrees = [](std::uint16_t guessed, std::uint16_t tagged) {
    return guessed == 0 || guessed == tagged;
  };
  return agrees(guess_.track, song.tags.track) && agrees(guess_.disc, song.tags.disc) &&
         agrees(guess_.year, song.tags.year) &&
         (!duration_ || std::chrono::abs(song.properties.duration - *duration_) <= kSameDuration);
}

std::vector<std::string> SongClues::queries() const {
  std::vector<std::string> texts;
  if (untitled_) texts = {guess_.artist + " " + guess_.album, guess_.album};
  texts.insert(texts.end(),
               {label_, guess_.title + " " + guess_.artist, guess_.title + " " + guess_.album, guess_.title});
  if (const auto dash = label_.rfind(" - "); dash != std::string::npos) texts.push_back(label_.substr(dash));
  for (const auto& reading : readings_) texts.push_back(fmt::format("{}", fmt::join(reading.title, " ")));
  std::vector<std::string> queries;
  for (const auto& text : texts) {
    auto query = query_of(text);
    if (!query.empty() && queries.size() < kQueriesMax && std::ranges::find(queries, query) == queries.end())
      queries.push_back(std::move(query));
  }
  return queries;
}

std::size_t SongClues::title_fit(const Song& song) const {
  if (untitled_ && song.tags.track == guess_.track && spells(folder_words_, key_of(song.tags.album)))
    return 1;
  const auto key = key_of(song.tags.title);
  if (key.empty())
    return song.tags.title == guess_.title || label_.ends_with(" - " + song.tags.title) ? 1 : 0;
  const bool fits = std::ranges::any_of(readings_, [&](const Reading& reading) {
    return joined(reading.title) == key && (!reading.reversed || names_artist(song, reading.rest));
  });
  return fits ? key.size() : 0;
}

int SongClues::evidence(const Song& song, bool only_with_title) const {
  const bool artist = names_artist(song, all_words_);
  const auto album_key = key_of(song.tags.album);
  const bool album = spells(folder_words_, album_key) &&
                     (album_key != key_of(song.tags.title) || album_key == key_of(guess_.album));
  const bool track = guess_.track != 0 && guess_.track == song.tags.track;
  const bool disc = guess_.disc != 0 && guess_.disc == song.tags.disc;
  const bool duration = duration_ && std::chrono::abs(song.properties.duration - *duration_) <= kSameDuration;
  const bool unnamed = !artist_given_ && only_with_title && (duration_ ? duration : bare_ || album);
  const bool placed = album && (artist_given_ || untitled_ ? track && duration : track || duration);
  if (!artist && !placed && !unnamed) return 0;
  if (!album && !duration) {
    // On another album, it may be another recording.
    const bool timed = duration_ && duration_->count() > 0;
    if (timed && std::chrono::abs(song.properties.duration - *duration_) > kOtherDuration) return 0;
    const std::string wanted = album_.empty() && guess_.track != 0 ? guess_.album : album_;
    if (!wanted.empty() && versions_on(song, wanted) != versions_on(song, song.tags.album)) return 0;
  }
  // The rest being equal, these tell editions apart.
  const bool edition = (guess_.year != 0 && guess_.year == song.tags.year) ||
                       spells(folder_words_, key_of(song.tags.album_version));
  return 1 + (artist ? 16 : 0) + (album ? 8 : 0) + (track ? 4 : 0) + (disc ? 2 : 0) + (duration ? 2 : 0) +
         (edition ? 1 : 0);
}

const Song* SongClues::choose(std::span<const Song> candidates) const {
  std::vector<std::pair<const Song*, std::size_t>> titled;
  for (const auto& song : candidates) {
    if (const auto fit = title_fit(song); fit > 0) titled.emplace_back(&song, fit);
  }
  const Song* best = nullptr;
  std::pair<int, std::size_t> best_score{0, SIZE_MAX};
  bool tied = false;  // with another recording
  for (const auto& [song, fit] : titled) {
    const std::pair score(evidence(*song, titled.size() == 1), fit);
    if (score > best_score) {
      std::tie(best, best_score) = std::pair(song, score);
      tied = false;
    } else if (best != nullptr && score == best_score) {
      tied = tied || may_be_other_recordings(*song, *best);
    }
  }
  return tied ? nullptr : best;
}

}  // namespace kadenza::core::importing
