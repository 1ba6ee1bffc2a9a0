// SPDX-License-Identifier: AGPL-3.0-or-later
// Lists of albums and songs.
#include <algorithm>
#include <functional>
#include <limits>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "core/identity.hpp"
#include "views/subsonic/catalogue.hpp"
#include "views/subsonic/endpoints.hpp"
#include "views/subsonic/entities.hpp"
#include "views/subsonic/ids.hpp"
#include "views/subsonic/music_folders.hpp"

namespace kadenza::views::subsonic {
namespace {

constexpr std::uint16_t kYearMax = 9999;

std::uint64_t random_seed() {
  static thread_local std::mt19937_64 generator(std::random_device{}());
  return generator() >> 1;
}

core::Result<Window> requested_window(const Call& call, std::string_view count_name) {
  Window window;
  KADENZA_TRY(window.count, call.count(count_name, 10));
  KADENZA_TRY(window.offset, call.count("offset", 0, std::numeric_limits<std::int32_t>::max()));
  return window;
}

std::optional<core::SelectionRequest::Order> personal_order(std::string_view type) {
  using enum core::SelectionRequest::Order;
  if (type == "starred") return kStarred;
  if (type == "highest") return kRated;
  if (type == "frequent") return kFrequent;
  if (type == "recent") return kRecent;
  return std::nullopt;
}

core::Result<core::AlbumListRequest> album_request(const Call& call, std::string_view type) {
  using enum core::AlbumListRequest::Order;
  core::AlbumListRequest request;
  if (type == "random") {
    request.order = kRandom;
    request.seed = random_seed();
  } else if (type == "alphabeticalByName") {
    request.order = kTitle;
  } else if (type == "alphabeticalByArtist") {
    request.order = kArtist;
  } else if (type == "byGenre") {
    request.order = kTitle;
    KADENZA_TRY(request.genre, call.required("genre"));
  } else if (type == "byYear") {
    request.order = kYear;
    KADENZA_TRY(const auto from, call.integer("fromYear", std::nullopt));
    KADENZA_TRY(const auto to, call.integer("toYear", std::nullopt));
    // To the library a year of 0 is an open bound, which has no direction.
    request.year_from = static_cast<std::uint16_t>(std::clamp<std::int64_t>(from, 1, kYearMax));
    request.year_to = static_cast<std::uint16_t>(std::clamp<std::int64_t>(to, 1, kYearMax));
  } else if (type != "newest") {
    return core::fail(core::Errc::kInvalidArgument,
                      "type must be random, newest, highest, frequent, recent, starred, alphabeticalByName, "
                      "alphabeticalByArtist, byYear or byGenre.");
  }
  return request;
}

template <View view>
Outcome get_album_list(Call& call) {
  KADENZA_CO_TRY(const auto type, call.required("type"));
  KADENZA_CO_TRY(const auto window, requested_window(call, "size"));
  std::vector<core::Album> albums;
  if (const auto order = personal_order(type)) {
    const auto read = call.folders.empty() ? window : kWholeList;
    const core::SelectionRequest request{core::ItemKind::kAlbum, *order, read.offset, read.count,
                                         call.is_grouped()};
    KADENZA_CO_TRY(auto selection, co_await call.listeners().select(call.who(), request, call.deadline()));
    albums = std::move(selection.albums);
    keep_in_folders(call, albums, {window.offset - read.offset, window.count});
  } else {
    KADENZA_CO_TRY(auto request, album_request(call, type));
    KADENZA_CO_TRY(albums, co_await list_albums(call, std::move(request), window));
  }
  call.out.object(view == View::kTags ? "albumList2" : "albumList");
  co_await write_albums(call, "album", albums, view);
  co_return core::Result<void>();
}

/// Reads further while too few of the songs can be played.
core::Task<core::Result<std::vector<core::Song>>> random_playable(const Call& call,
                                                                  core::SongListRequest request,
                                                                  std::uint32_t count) {
  constexpr std::uint32_t kSongsReadMax = 5'000;
  for (Window window{0, count};; window.count = std::min(8 * window.count, kSongsReadMax)) {
    KADENZA_CO_TRY(auto songs, co_await list_songs(call, request, window));
    const bool is_last = songs.size() < window.count || window.count >= kSongsReadMax;
    KADENZA_CO_TRY(songs, co_await call.recommendations().playable(std::move(songs), count, call.deadline()));
    if (songs.size() == count || is_last) co_return songs;
  }
}

Outcome get_random_songs(Call& call) {
  core::SongListRequest request;
  request.order = core::SongListRequest::Order::kRandom;
  request.seed = random_seed();
  if (const auto genre = call.text("genre")) request.genre = *genre;
  KADENZA_CO_TRY(const auto from, call.count("fromYear", 0, kYearMax));
  KADENZA_CO_TRY(const auto to, call.count("toYear", 0, kYearMax));
  request.year_from = static_cast<std::uint16_t>(from);
  request.year_to = static_cast<std::uint16_t>(to);
  Window window;
  KADENZA_CO_TRY(window.count, call.count("size", 10));
  // Without a filter, this is an app's Shuffle all.
  const bool is_all = !request.genre && from == 0 && to == 0 && call.folders.empty();
  const auto audience = call.audience();
  auto listing = is_all ? call.recommendations().shuffle(audience, window.count, call.deadline())
                        : random_playable(call, std::move(request), window.count);
  KADENZA_CO_TRY(const auto songs, co_await std::move(listing));
  call.out.object("randomSongs");
  co_await write_songs(call, "song", songs);
  co_return core::Result<void>();
}

Outcome get_songs_by_genre(Call& call) {
  core::SongListRequest request;
  request.order = core::SongListRequest::Order::kTitle;
  KADENZA_CO_TRY(request.genre, call.required("genre"));
  KADENZA_CO_TRY(const auto window, requested_window(call, "count"));
  KADENZA_CO_TRY(const auto songs, co_await list_songs(call, std::move(request), window));
  call.out.object("songsByGenre");
  co_await write_songs(call, "song", songs);
  co_return core::Result<void>();
}

/// Latest star first.
std::vector<core::SongId> starred_songs(const core::Annotations& annotations) {
  auto items = annotations.all();
  std::erase_if(items, [](const auto& one) {
    return one.item.kind != core::ItemKind::kSong || !one.annotation.starred;
  });
  std::ranges::stable_sort(items, std::greater<>(), [](const auto& one) { return one.annotation.starred; });
  std::vector<core::SongId> ids;
  ids.reserve(items.size());
  for (const auto& one : items) ids.push_back({one.item.id.bytes});
  return ids;
}

/// Writes the songs a page at a time, while the response is sent.
void stream_songs(Call& call, std::string_view name, std::vector<core::SongId> songs) {
  call.out.list(name);
  call.next_items = [&call, ids = std::move(songs),
                     next = std::size_t{0}]() mutable -> core::Task<core::Result<bool>> {
    core::LookupRequest page;
    while (next < ids.size() && page.songs.size() < kListSizeMax) page.songs.push_back(ids[next++]);
    KADENZA_CO_TRY(const auto found, co_await call.library().lookup(std::move(page), call.deadline()));
    std::vector<const core::Song*> listed;
    for (const auto& song : found.songs) {
      if (song && is_in_folders(call, *song)) listed.push_back(&*song);
    }
    co_await load_gains(call, listed, Listing::kSongs);
    for (const core::Song* song : listed) {
      call.out.item();
      write_song(call, *song);
      call.out.end();
    }
    co_return next < ids.size();
  };
}

template <View view>
Outcome get_starred(Call& call) {
  // Apps replace their favourites with this list, so it must not lag behind.
  KADENZA_CO_TRY(const auto own,
                 co_await call.listeners().current_annotations(call.who(), false, call.deadline()));
  KADENZA_CO_TRY_VOID(co_await call.annotate(own));
  call.out.object(view == View::kTags ? "starred2" : "starred");
  core::SelectionRequest request;
  request.grouped = call.is_grouped();
  request.kind = core::ItemKind::kArtist;
  KADENZA_CO_TRY(auto starred, co_await call.listeners().select(call.who(), request, call.deadline()));
  keep_in_folders(call, starred.artists);
  co_await load_covers(call, starred.artists);
  write_artists(call, "artist", starred.artists, view);
  request.kind = core::ItemKind::kAlbum;
  KADENZA_CO_TRY(starred, co_await call.listeners().select(call.who(), request, call.deadline()));
  keep_in_folders(call, starred.albums);
  co_await write_albums(call, "album", starred.albums, view);
  if (auto songs = starred_songs(*call.annotations); songs.size() > core::kPlaylistSongsMax) {
    std::erase_if(songs, [&call](const core::SongId& id) { return call.shown(id) != id; });
    stream_songs(call, "song", std::move(songs));
    co_return core::Result<void>();
  }
  request.kind = core::ItemKind::kSong;
  KADENZA_CO_TRY(starred, co_await call.listeners().select(call.who(), request, call.deadline()));
  keep_in_folders(call, starred.songs);
  co_await write_songs(call, "song", starred.songs);
  co_return core::Result<void>();
}

template <View view>
Outcome get_similar_songs(Call& call) {
  KADENZA_CO_TRY(const auto seed, required_item(call));
  KADENZA_CO_TRY(const auto count, call.count("count", 50));
  const auto audience = call.audience();
  const core::RadioRequest radio{seed, count};
  KADENZA_CO_TRY(const auto songs, co_await call.recommendations().radio(audience, radio, call.deadline()));
  call.out.object(view == View::kTags ? "similarSongs2" : "similarSongs");
  co_await write_songs(call, "song", songs);
  co_return core::Result<void>();
}

core::Task<void> write_matches(Call& call, const std::vector<core::SonicMatch>& matches) {
  co_await load_gains(call, matches, &core::SonicMatch::song);
  call.out.list("sonicMatch");
  for (const auto& match : matches) {
    call.out.item().set("similarity", match.similarity).object("entry");
    write_song(call, match.song);
    call.out.end().end();
  }
}

Outcome get_sonic_similar_tracks(Call& call) {
  KADENZA_CO_TRY(const auto song, required_id<core::SongId>(call));
  KADENZA_CO_TRY(const auto count, call.count("count", 10));
  KADENZA_CO_TRY(const auto matches,
                 co_await call.recommendations().sonic_neighbours(song, count, call.deadline()));
  co_await write_matches(call, matches);
  co_return core::Result<void>();
}

Outcome find_sonic_path(Call& call) {
  KADENZA_CO_TRY(const auto from, required_id<core::SongId>(call, "startSongId"));
  KADENZA_CO_TRY(const auto to, required_id<core::SongId>(call, "endSongId"));
  KADENZA_CO_TRY(const auto count, call.count("count", 25));
  KADENZA_CO_TRY(const auto matches,
                 co_await call.recommendations().sonic_path(from, to, count, call.deadline()));
  co_await write_matches(call, matches);
  co_return core::Result<void>();
}

Outcome get_top_songs(Call& call) {
  core::ArtistId artist;
  if (call.text("id")) {
    KADENZA_CO_TRY(artist, required_id<core::ArtistId>(call));
  } else {
    KADENZA_CO_TRY(const auto name, call.required("artist"));
    artist = core::artist_id(name);
  }
  KADENZA_CO_TRY(const auto count, call.count("count", 50));
  const auto songs =
      co_await call.recommendations().top_songs(call.who(), artist, count, false, call.deadline());
  if (!songs && (songs.error().code != core::Errc::kNotFound || call.text("id")))
    co_return std::unexpected(songs.error());
  call.out.object("topSongs");
  co_await write_songs(call, "song", songs ? std::span(*songs) : std::span<const core::Song>());
  co_return core::Result<void>();
}

}  // namespace

std::vector<Endpoint> list_endpoints() {
  using enum Endpoint::Kind;
  using enum View;
  return {{"/rest/getAlbumList", kList, get_album_list<kFolders>},
          {"/rest/getAlbumList2", kList, get_album_list<kTags>},
          {"/rest/getRandomSongs", kList, get_random_songs},
          {"/rest/getSongsByGenre", kList, get_songs_by_genre},
          {"/rest/getStarred", kList, get_starred<kFolders>},
          {"/rest/getStarred2", kList, get_starred<kTags>},
          {"/rest/getSimilarSongs", kList, get_similar_songs<kFolders>},
          {"/rest/getSimilarSongs2", kList, get_similar_songs<kTags>},
          {"/rest/getSonicSimilarTracks", kList, get_sonic_similar_tracks},
          {"/rest/findSonicPath", kList, find_sonic_path},
          {"/rest/getTopSongs", kList, get_top_songs}};
}

}  // namespace kadenza::views::subsonic
