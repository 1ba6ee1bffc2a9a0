// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "services/library/editing/editing.hpp"

/// Resolves conflicts in which two recordings were stored under one song id. The winner keeps the id; these
/// functions handle the loser (docs/reference/song-id.md#conflicts). These rules decide only what is listed
/// and played: the store keeps the loser's file whatever they say. Every step can be repeated, also by
/// several replicas at once. Threading as in editing.hpp.
namespace kadenza::services::library {

/// The ids under which a loser is tried in turn: editions of its album, or qualified titles. Every node that
/// files the loser must use these, or it becomes two songs.
class LoserIds {
 public:
  LoserIds(const core::Song& loser, const core::Song& winner);

  /// `song` with the next qualifier and its id.
  core::Song next(core::Song song);

 private:
  core::SongId lost_;
  bool by_edition_;
  std::size_t edition_ = 1;
};

/// Whether the loser has yet to become a song of its own. Otherwise it is an alternate, an earlier version of
/// the winner, or already filed.
core::Task<core::Result<bool>> needs_own_song(const Editing& editing, core::Song loser, core::Song winner);

/// Gives this node's record a qualified id of its own, with a write quorum.
core::Task<core::Result<void>> file_again(const Editing& editing, core::SongRecord loser, core::Song winner,
                                          core::Deadline deadline);

/// tag_amendments() for a retag that cannot be refused, because the file has changed already. If another song
/// has the new names, they get a qualifier as a loser's do.
core::Task<core::Result<core::TagValues>> qualified_retag(const Editing& editing, core::Song song,
                                                          core::TagValues values);

/// Call after the row `id` has changed. Copies amendments that were made to a losing recording to the song
/// that it has become.
core::Task<core::Result<void>> forward_amendments(const Editing& editing, core::SongId id);

/// Lets a lossless alternate take over from the lossy file that beat it, and releases one that was removed
/// before it lost. False if the catalogue does not know the winner yet.
core::Task<core::Result<bool>> settle_alternate(const Editing& editing, core::SongId id);
/// Runs settle_alternate() for all alternates that this node stores, after making alternates of its
/// superseded files.
core::Task<core::Result<void>> settle_alternates(const Editing& editing);

}  // namespace kadenza::services::library
