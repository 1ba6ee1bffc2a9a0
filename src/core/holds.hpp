// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/release.hpp"
#include "core/song.hpp"

/// A file is kept while a record names it. A song's record names its audio, and every other reason to keep a
/// file is a hold: an attachment that is keyed by its holder and the file's hash
/// (docs/design/decisions/holds.md).
///
/// A hold is active until an amendment releases it. It is then in the trash until another marks it as
/// expired. A release names the hold's version, which is the stamp and generation of its record, and an
/// expiry names the release. So neither affects a hold that has been taken again. Pure functions.
namespace kadenza::core {

inline constexpr std::string_view kReleasedField = "released";  ///< from release_value(); empty = restored
inline constexpr std::string_view kFiledAsField = "filed_as";   ///< the song that a conflict's loser became

struct Hold {
  /// The hold is placed in this song's partition, so that the bytes are stored once. For a file without a
  /// song, this is the file's hash.
  SongId song;
  std::string folder = {};  ///< the id of the library folder that holds the file; empty if the song does

  /// None for songs, covers and lyrics. Replaced audio from before 0.6.0 is a released hold.
  static std::optional<Hold> of(const Song& row);
  SongId id(const Digest& file) const;
};

/// A song's hold on the audio of `record`. Every replica derives the same one.
SongRecord song_hold(SongRecord record);
/// The first version of a folder's hold, without date and source.
Song folder_hold(const Hold& hold, const Digest& file, std::uint64_t size);

/// Returns the hold that keeps the file of `displaced` when `winner`, which has different audio, takes over
/// its id on a node. This is the song's hold, or the folder's hold if a library folder has a new version of
/// the file. `rows` are the rows that name the displaced file. `stored` says that the node has either file in
/// its own store rather than only in a library folder; a hold is then always returned.
std::optional<SongRecord> hold_for_displaced(SongRecord displaced, const Song& winner, bool stored,
                                             std::span<const Song> rows);

/// The attachment under which releases before 0.6.0 kept replaced audio for a revert.
SongRecord as_replaced_audio(SongRecord record);

/// The value of kReleasedField that releases this version of a hold.
std::string release_value(const Song& hold, const Release& release);
/// What has moved the row's file to the trash, even if it has expired since. None for a listed song, an
/// active hold, a cover, lyrics, and a song that is hidden by the removal of other audio.
std::optional<Release> release_of(const Song& row);
bool is_active_hold(const Song& row);

}  // namespace kadenza::core
