// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/ingest/albums.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "core/identity.hpp"
#include "core/ingest/file_roles.hpp"
#include "core/ingest/pattern.hpp"
#include "core/ingest/text.hpp"
#include "core/path_tags.hpp"

namespace kadenza::core::ingest {
namespace {

using AlbumSongs = std::vector<PlannedSong*>;

/// Ignores ASCII punctuation and typographic quotes, which taggers spell differently.
std::string loose_name(std::string_view name) {
  auto text = normalise(name);
  for (const std::string_view mark : {"’", "‘", "“", "”", "‐", "–", "'", "`", "\"", "-", "."}) {
    for (auto at = text.find(mark); at != std::string::npos; at = text.find(mark, at))
      text.erase(at, mark.size());
  }
  return text;
}

std::uint32_t position_of(const Tags& tags) {
  return std::max<std::uint32_t>(tags.disc, 1) << 16U | tags.track;
}

std::vector<AlbumSongs> by_album_title(const Folder& folder, std::span<PlannedSong> songs) {
  std::map<std::pair<std::string_view, std::string>, AlbumSongs> albums;
  for (PlannedSong& song : songs) {
    if (song.from_manifest || song.tags.album.empty()) continue;
    albums[{album_folder_of(folder.files[song.file].path), loose_name(song.tags.album)}].push_back(&song);
  }
  std::vector<AlbumSongs> list;
  list.reserve(albums.size());
  for (auto& [key, album] : albums) list.push_back(std::move(album));
  return list;
}

/// tags_from_path() trusts a bare number only within an artist's album folder.
Tags numbers_in_path(std::string_view path) {
  return tags_from_path(fmt::format("Artist/Album/{}/{}", name_of(folder_of(path)), name_of(path)));
}

std::uint16_t folder_disc(std::string_view path) {
  return numbers_in_path(fmt::format("{}/x", folder_of(path))).disc;
}

void take_disc_from_album_title(Tags& tags) {
  static const NamePattern suffix_pattern(
      u"(.*?[^ ,-])[ ,-]+[(\\[]?(?:cd|dis[ck]) ?(\\d{1,2})(?: ?(?:of|/) ?\\d+)?[)\\]]?");
  const auto parts = suffix_pattern.match(tags.album);
  if (!parts || !std::ranges::all_of((*parts)[1], [](char c) { return c >= '0' && c <= '9'; })) return;
  tags.album = (*parts)[0];
  tags.disc = static_cast<std::uint16_t>(std::stoi((*parts)[1]));
  if (tags.disc_total == 1) tags.disc_total = 0;
}

void take_track_from_name(std::string_view path, Tags& tags) {
  static const NamePattern only_number_pattern(u"(?:track|pista)?[ _-]*([0-9]{1,3})");
  const auto stem = loose_name(stem_of(path));
  const auto starts_name = [&stem](const std::string& name) {
    const auto loose = loose_name(name);
    return !loose.empty() && stem.starts_with(loose);
  };
  if (starts_name(tags.title) || starts_name(tags.artist)) {  // "99 Red Kites", "4 Winds - Gale"
    const auto dash = stem_of(path).find(" - ");
    if (dash == std::string_view::npos || !starts_name(tags.artist)) return;
    auto rest = stem_of(path).substr(dash + 3);
    if (rest.starts_with(tags.album + " - ")) rest.remove_prefix(tags.album.size() + 3);
    if (!loose_name(rest).starts_with(loose_name(tags.title)))
      tags.track = numbers_in_path(fmt::format("{}.x", rest)).track;
  } else if (const auto number = only_number_pattern.match(stem_of(path))) {
    tags.track = static_cast<std::uint16_t>(std::stoi(number->front()));
  } else {
    const auto numbers = numbers_in_path(path);
    tags.track = numbers.track;
    if (tags.disc == 0) tags.disc = numbers.disc;
  }
}

/// Discs that were ripped one by one are often all tagged as disc 1.
void renumber_equal_discs(const Folder& folder, const AlbumSongs& album) {
  std::set<std::uint16_t> tagged, named;
  for (const PlannedSong* song : album) {
    tagged.insert(song->tags.disc);
    named.insert(folder_disc(folder.files[song->file].path));
  }
  if (tagged.size() > 1 || named.size() < 2 || named.contains(0)) return;
  for (PlannedSong* song : album) {
    song->tags.disc = folder_disc(folder.files[song->file].path);
    song->tags.disc_total = 0;
  }
}

std::string lead_artist(const Tags& tags) {
  const auto checked = checked_tags(tags);
  return std::string(checked ? checked->main_artist() : tags.main_artist());
}

/// A flat folder may hold the "Greatest Hits" of several artists; their track numbers then repeat.
bool is_one_album(const AlbumSongs& album, std::size_t folder_songs) {
  std::map<std::uint32_t, std::string> artists;
  std::size_t clashes = 0;
  for (const PlannedSong* song : album) {
    if (song->tags.track == 0) continue;
    const auto artist = loose_name(lead_artist(song->tags));
    clashes += artists.try_emplace(position_of(song->tags), artist).first->second != artist ? 1U : 0U;
  }
  return artists.empty() ? album.size() * 2 > folder_songs : clashes * 5 < album.size();
}

/// The artist who is credited first on at least two thirds of the songs, alone or as in "Anna & Ben".
std::optional<std::string> dominant_artist(const std::vector<std::string>& leads) {
  static const NamePattern partners_pattern(u"(?: ?[,;/&+]| (?:and|with|vs|x|y|con|und|et) ).*");
  std::map<std::string, std::pair<std::string, std::size_t>> counts;
  for (const auto& lead : leads) ++counts.try_emplace(loose_name(lead), lead, 0).first->second.second;
  for (auto artist = counts.begin(); artist != counts.end(); ++artist) {
    std::size_t songs = artist->second.second;
    for (auto other = std::next(artist); other != counts.end() && other->first.starts_with(artist->first);
         ++other) {
      if (partners_pattern.match(std::string_view(other->first).substr(artist->first.size())))
        songs += other->second.second;
    }
    if (songs * 3 >= leads.size() * 2) return artist->second.first;
  }
  return std::nullopt;
}

void unify_album_artist(const AlbumSongs& album) {
  std::map<std::string, std::string> named;
  std::vector<std::string> leads;
  std::set<std::string> listed;
  bool compilation = false;
  for (const PlannedSong* song : album) {
    const Tags& tags = song->tags;
    if (!tags.album_artist.empty()) named.emplace(loose_name(tags.album_artist), tags.album_artist);
    if (!tags.artist.empty()) leads.push_back(lead_artist(tags));
    if (!tags.artist.empty() && tags.album_artist.empty()) listed.insert(loose_name(leads.back()));
    compilation = compilation || tags.compilation;
  }
  if (named.size() > 1 || (named.empty() && listed.size() < 2 && !compilation)) return;
  std::optional<std::string> artist;
  if (!named.empty()) {
    artist = named.begin()->second;
  } else if (!compilation) {
    artist = dominant_artist(leads);
  }
  for (PlannedSong* song : album) {
    if (!song->tags.album_artist.empty()) continue;
    song->tags.album_artist = artist.value_or("");
    if (!artist) song->tags.compilation = true;
  }
}

bool is_other_release(const Release& a, const Release& b) {
  if (!a.musicbrainz.empty() && !b.musicbrainz.empty()) return a.musicbrainz != b.musicbrainz;
  if (a.year == 0 || b.year == 0 || a.year == b.year) return false;
  std::size_t shared = 0, clashes = 0;
  for (const auto& [position, title] : a.titles) {
    const auto other = b.titles.find(position);
    if (other == b.titles.end()) continue;
    ++shared;
    clashes += other->second != title ? 1U : 0U;
  }
  // A few other titles and another year are a retagged copy.
  return clashes > 0 && clashes * 2 >= shared;
}

template <class T>
T most_common(const std::map<T, std::size_t>& counts) {
  if (counts.empty()) return {};
  return std::ranges::max_element(counts, {}, [](const auto& item) { return item.second; })->first;
}

}  // namespace

void number_songs(const Folder& folder, std::span<PlannedSong> songs) {
  for (PlannedSong& song : songs) {
    Tags& tags = song.tags;
    if (song.from_manifest || tags.album.empty()) continue;
    const std::string& path = folder.files[song.file].path;
    if (!folder.overrides.album) take_disc_from_album_title(tags);
    if (tags.disc == 0) tags.disc = folder_disc(path);
    if (tags.disc == 0 && song.cut) tags.disc = folder_disc(fmt::format("{}/x", stem_of(path)));
    if (tags.track == 0) take_track_from_name(path, tags);
  }
  for (const AlbumSongs& album : by_album_title(folder, songs)) renumber_equal_discs(folder, album);
}

void unify_album_artists(const Folder& folder, std::span<PlannedSong> songs) {
  for (const AlbumSongs& album : by_album_title(folder, songs)) {
    if (album.size() > 1 && is_one_album(album, songs.size())) unify_album_artist(album);
  }
}

Release release_of(std::span<const Tags* const> songs) {
  Release release;
  release.name = album_id(songs.front()->listed_artist(), songs.front()->album);
  release.qualifier = songs.front()->album_qualifier;
  std::map<std::uint16_t, std::size_t> years;
  std::map<std::string, std::size_t> ids;
  for (const Tags* tags : songs) {
    if (tags->year > 0) ++years[tags->year];
    if (!tags->musicbrainz_release.empty()) ++ids[tags->musicbrainz_release];
    if (tags->track > 0) release.titles.emplace(position_of(*tags), loose_name(tags->title));
  }
  release.year = most_common(years);
  release.musicbrainz = most_common(ids);
  return release;
}

std::vector<std::string> possible_qualifiers(const Release& release) {
  std::vector<std::string> qualifiers;
  if (release.year > 0) qualifiers.push_back(std::to_string(release.year));
  if (!release.musicbrainz.empty()) {
    qualifiers.push_back(fmt::format("{:.8}", release.musicbrainz));
    qualifiers.push_back(release.musicbrainz);
  }
  return qualifiers;
}

std::string choose_qualifier(const Release& release, std::span<const Release> known) {
  const auto fits = [&](const std::string& qualifier) {
    return std::ranges::none_of(known, [&](const Release& other) {
      const bool same_year =
          !qualifier.empty() && other.qualifier.empty() && qualifier == std::to_string(other.year);
      return other.name == release.name &&
             (same_year || (other.qualifier == qualifier && is_other_release(release, other)));
    });
  };
  auto qualifiers = possible_qualifiers(release);
  const auto is_taken = [&](const std::string& qualifier) {
    return std::ranges::any_of(known, [&](const Release& other) {
      return other.name == release.name && other.qualifier == qualifier;
    });
  };
  for (const auto& qualifier : qualifiers) {
    if (is_taken(qualifier) && fits(qualifier)) return qualifier;
  }
  if (fits("")) return {};
  const auto free = std::ranges::find_if(qualifiers, fits);
  return free == qualifiers.end() ? std::string() : *free;
}

}  // namespace kadenza::core::ingest
