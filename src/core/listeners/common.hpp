// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/ids.hpp"

/// The types and the contract that all interfaces in this folder share. They give access to personal data, on
/// one node or across a cluster. Threading and deadlines are those of MusicLibrary.
///
/// Reads see every acknowledged change from any node, unless stated otherwise. While replicas are
/// unreachable, reads return the last known state, and kUnavailable instead of an unproven kNotFound or empty
/// list. Writes then fail with kUnavailable, unless `who.receipt` accepts them on this node alone; the
/// receipt records both cases. Another user's private data is kNotFound, for administrators too; changing
/// what the caller may only read is kForbidden. Song, album and artist ids must exist in the library
/// (kNotFound), except when removing something.
namespace kadenza::core {

// Limits (docs/guides/personal-data.md); each subject's header has its own too. Exceeding a count is
// kTooLarge, exceeding a text length kInvalidArgument.
inline constexpr std::size_t kPlaylistSongsMax = 10'000;  ///< also of the play queue
inline constexpr std::size_t kNameBytesMax = 256;
inline constexpr std::size_t kCommentBytesMax = 2'048;  ///< also of descriptions and URLs

/// Values are stored; never renumber. Playlists can be shared, but not starred or rated.
enum class ItemKind : std::uint8_t { kSong = 1, kAlbum = 2, kArtist = 3, kPlaylist = 4 };

using PlaylistId = Id<struct PlaylistTag>;  ///< random

struct ItemRef {
  ItemKind kind = ItemKind::kSong;
  Digest id;

  static ItemRef of(const SongId& id) { return {ItemKind::kSong, {id.bytes}}; }
  static ItemRef of(const AlbumId& id) { return {ItemKind::kAlbum, {id.bytes}}; }
  static ItemRef of(const ArtistId& id) { return {ItemKind::kArtist, {id.bytes}}; }
  static ItemRef of(const PlaylistId& id) { return {ItemKind::kPlaylist, {id.bytes}}; }
  friend auto operator<=>(const ItemRef&, const ItemRef&) = default;
};

}  // namespace kadenza::core
