// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/song_clues.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include <fmt/format.h>

#include "core/identity.hpp"
#include "core/music_library.hpp"
#include "core/path_tags.hpp"

namespace kadenza::rules::importing {
namespace {

constexpr std::size_t kSegmentsMax = 8;
constexpr std::size_t kQueriesMax = 5;
constexpr std::size_t kQueryWords = 12;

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

/// The longest of the song's artists that `words` spell; empty if none.
std::string spelt_artist(const core::Song& song, const Words& words) {
  auto names = song.tags.credited_artists();
  names.push_back(song.tags.artist);
  if (song.tags.listed_artist() != core::kVariousArtists) names.emplace_back(song.tags.listed_artist());
  std::string longest;
  for (const auto& name : names) {
    auto parts = words_of(name);
    if (parts.size() > 1 && parts.front() == "the") parts.erase(parts.begin());
    if (name.size() > longest.size() && spells(words, joined(parts))) longest = name;
  }
  return longest;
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
    if (query.size() + word.size() < core::kQueryBytesMax) query += word + " ";
  }
  return query;
}

}  // namespace

SongClues::SongClues(const M3uEntry& entry)
    : label_(entry.label), album_(entry.album), duration_(entry.duration) {
  auto path = entry.location;
  std::ranges::replace(path, '\\', '/');
  if (path.starts_with("http")) path.erase(std::min(path.find('?'), path.size()));
  guess_ = core::tags_from_path(path);
  const auto slash = path.rfind('/');
  const auto folders = slash == std::string::npos ? std::string() : path.substr(0, slash);
  auto stem = path.substr(slash + 1);
  if (const auto dot = stem.rfind('.'); dot != std::string::npos && stem.size() - dot <= 5) stem.erase(dot);

  const std::array<std::string_view, 3> names{label_, stem, guess_.title};
  for (const auto name : names) add_readings(name);
  for (const auto name : names) {
    if (const auto plain = plain_title(name); plain != name) add_readings(plain);
  }
  all_words_ = words_of(fmt::format("{} {} {} {}", label_, entry.artist, folders, stem));
  folder_words_ = words_of(fmt::format("{} {} {}", album_, folders, stem));
  artist_given_ = !entry.artist.empty() || std::ranges::any_of(readings_, [](const Reading& reading) {
    return !reading.reversed && !std::ranges::all_of(reading.rest, is_number);
  });
  const auto parent = folders.substr(folders.rfind('/') + 1);
  bare_ = parent.ends_with(':') || std::ranges::contains(kGenericFolders, key_of(parent));

  auto title = key_of(stem);
  const auto digits = title.find_last_not_of("0123456789") + 1;
  const auto number = title.substr(digits);
  title.erase(digits);
  title.erase(0, title.find_first_not_of("0123456789"));
  untitled_ = !number.empty() && number.size() <= 2 && (label_.empty() || key_of(label_) == key_of(stem)) &&
              std::ranges::contains(kGenericTitles, title);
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

std::vector<core::SongId> SongClues::exact_ids() const {
  const auto& album = album_.empty() ? guess_.album : album_;
  std::vector<core::SongId> ids;
  if (const auto dash = label_.find(" - "); dash != std::string::npos)
    ids.push_back(core::song_id(label_.substr(dash + 3), label_.substr(0, dash), album));
  ids.push_back(core::song_id(guess_.title, guess_.artist, album));
  return ids;
}

std::vector<std::string> SongClues::queries() const {
  const std::string title(plain_title(guess_.title));
  std::vector<std::string> texts;
  if (untitled_) texts = {guess_.artist + " " + guess_.album, guess_.album};
  texts.insert(texts.end(), {std::string(plain_title(label_)), title + " " + guess_.artist,
                             title + " " + guess_.album, title});
  if (const auto dash = label_.rfind(" - "); dash != std::string::npos) texts.push_back(label_.substr(dash));
  for (const auto& reading : readings_) texts.push_back(fmt::format("{}", fmt::join(reading.title, " ")));
  std::vector<std::string> queries;
  for (const auto& text : texts) {
    auto query = query_of(text);
    if (!query.empty() && queries.size() < kQueriesMax && !std::ranges::contains(queries, query))
      queries.push_back(std::move(query));
  }
  return queries;
}

std::string SongClues::spelt_title(const core::Song& song) const {
  const auto& title = song.tags.title;
  if (untitled_ && song.tags.track == guess_.track && spells(folder_words_, key_of(song.tags.album)))
    return title;
  if (key_of(title).empty()) return title == guess_.title || label_.ends_with(" - " + title) ? title : "";
  for (const auto form : {std::string_view(title), plain_title(title)}) {
    const auto is_title = [&, key = key_of(form)](const Reading& reading) {
      return joined(reading.title) == key && (!reading.reversed || !spelt_artist(song, reading.rest).empty());
    };
    if (std::ranges::any_of(readings_, is_title)) return std::string(form);
  }
  return {};
}

std::optional<Guess> SongClues::read_as(const core::Song& song) const {
  Track track;
  track.title = spelt_title(song);
  if (track.title.empty()) return std::nullopt;
  track.artist = spelt_artist(song, all_words_);
  // The file's name spells the title, which may be that of the album too.
  const auto album = key_of(plain_album(song.tags.album));
  if (spells(folder_words_, album) &&
      (album != key_of(plain_title(song.tags.title)) || album == key_of(plain_album(guess_.album)))) {
    const bool in_full = spells(folder_words_, key_of(song.tags.album));
    track.album = in_full ? std::string_view(song.tags.album) : plain_album(song.tags.album);
  } else {
    track.album = album_.empty() && guess_.track != 0 ? guess_.album : album_;
  }
  track.track = guess_.track;
  track.disc = guess_.disc;
  track.year = spells(folder_words_, key_of(song.tags.album_version)) ? song.tags.year : guess_.year;
  track.duration = duration_.value_or(std::chrono::seconds(0));
  const bool names_no_artist = track.artist.empty() && !artist_given_ && !untitled_;
  return Guess{std::move(track), names_no_artist, bare_};
}

}  // namespace kadenza::rules::importing
