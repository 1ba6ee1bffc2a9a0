// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/listeners/playlists.hpp"
#include "core/song.hpp"
#include "views/subsonic/call.hpp"

/// Writes songs, albums and artists into a Subsonic response, so that all endpoints give them the same
/// fields. Call load_covers() before writing artists or playlists, and load_gains() before write_song().
namespace kadenza::views::subsonic {

/// Albums and artists have one shape in the endpoints that browse by tag, and another in those by folder.
enum class View : std::uint8_t { kTags, kFolders };

/// Artists and playlists show a song's cover. Looks up its version, which belongs in their `coverArt`.
core::Task<void> load_covers(Call& call, core::LookupRequest songs);
template <class Items>
core::Task<void> load_covers(Call& call, const Items& items) {
  core::LookupRequest request;
  for (const auto& item : items) {
    if (item.cover_song) request.songs.push_back(*item.cover_song);
  }
  return load_covers(call, std::move(request));
}
void write_cover_of(Call& call, const core::SongId& song);
/// Names its collage, if it has a cover.
void write_cover_of(Call& call, const core::PlaylistInfo& playlist);

enum class Listing : std::uint8_t { kSongs, kWholeAlbum };
/// Looks up what this node has measured for the songs without ReplayGain tags. Replaces the last result.
core::Task<void> load_gains(Call& call, std::vector<const core::Song*> songs, Listing listing);
template <class Items, class SongOf = std::identity>
core::Task<void> load_gains(Call& call, const Items& items, SongOf song_of = {},
                            Listing listing = Listing::kSongs) {
  std::vector<const core::Song*> songs;
  songs.reserve(items.size());
  for (const auto& item : items) songs.push_back(&std::invoke(song_of, item));
  return load_gains(call, std::move(songs), listing);
}

/// Changes with the picture, so that apps do not keep an old one.
std::string cover_art_id(const std::string& item, const core::Digest& cover);
/// Apps store downloads under the path, so names must not add or leave folders.
std::string path_segment(std::string name);
/// The upper-case first letter without its accents; "#" for digits, signs and scripts without case.
std::string index_letter(std::string_view name);

// These add fields to the object that is open in `call.out`. They need `call.annotations`.
/// `directory` is the id of the real directory in which the song is shown, instead of under its album.
void write_song(Call& call, const core::Song& song, std::string_view directory = {});
void write_album(Call& call, const core::Album& album, View view, std::span<const core::Song> songs = {});
void write_artist(Call& call, const core::Artist& artist, View view);
/// With its rating, but without its plays.
void write_star(Call& call, const core::ItemRef& item);
void write_annotation(Call& call, const core::ItemRef& item);

// These add a list to it.
core::Task<void> write_songs(Call& call, std::string_view name, std::span<const core::Song> songs,
                             Listing listing = Listing::kSongs);
core::Task<void> write_albums(Call& call, std::string_view name, std::span<const core::Album> albums,
                              View view);
void write_artists(Call& call, std::string_view name, std::span<const core::Artist> artists, View view);

inline std::int64_t whole_seconds(std::chrono::milliseconds duration) {
  return std::chrono::round<std::chrono::seconds>(duration).count();
}

}  // namespace kadenza::views::subsonic
