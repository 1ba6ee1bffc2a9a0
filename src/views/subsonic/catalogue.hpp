// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/music_library.hpp"
#include "views/subsonic/call.hpp"

namespace kadenza::views::subsonic {

// The library as Subsonic apps need it: paged by offset, and with every song on an album. Songs without one
// form an "[Unknown Album]" per artist, whose id has the bytes of the artist's. Errors are the library's.

struct Window {
  std::uint32_t offset = 0;
  std::uint32_t count = 0;
};

inline constexpr Window kWholeList{0, UINT32_MAX};

core::AlbumId album_of(const core::Song& song);
inline constexpr std::string_view kUnknownAlbum = "[Unknown Album]";

/// Returns the unknown albums with songs by `artist`, or all of them without one, in a fixed order.
core::Task<core::Result<std::vector<core::AlbumDetail>>> unknown_albums(const Call& call,
                                                                        std::optional<core::ArtistId> artist);
core::Task<core::Result<core::AlbumDetail>> find_album(const Call& call, core::AlbumId id);
/// `albums` includes the unknown album. An artist without albums gets those that they appear on.
core::Task<core::Result<core::ArtistDetail>> find_artist(const Call& call, core::ArtistId id);

using SongsById = std::unordered_map<core::SongId, core::Song>;
/// Looks up songs by id, and omits those that the library lacks.
core::Task<core::Result<SongsById>> find_songs(const Call& call, std::vector<core::SongId> ids);

// The request's `page` is ignored. All but the genres are limited to the call's music folders.
core::Task<core::Result<std::vector<core::Song>>> list_songs(const Call& call, core::SongListRequest request,
                                                             Window window);
/// Unknown albums are sorted into the list of newest albums, and come last in the list by name. Random and
/// filtered lists omit them.
core::Task<core::Result<std::vector<core::Album>>> list_albums(const Call& call,
                                                               core::AlbumListRequest request, Window window);
core::Task<core::Result<std::vector<core::Artist>>> list_artists(const Call& call, Window window);
core::Task<core::Result<std::vector<core::Genre>>> list_genres(const Call& call);

}  // namespace kadenza::views::subsonic
