// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>

#include "services/library/editing/editing.hpp"

/// Decides whether an upload is an existing song, and which id a new song gets (docs/reference/song-id.md).
/// Nothing here writes, and only match_upload() reads the catalogue.
namespace kadenza::services::library {

struct Filing {
  core::Song song;                     ///< the upload with its qualifiers and id
  std::optional<core::Song> existing;  ///< the row of the song that it is; may be removed
};

/// Matches an upload against file hashes, audio streams, ids and aliases in this node's catalogue.
core::Task<core::Result<Filing>> match_upload(const Editing& editing, core::Song upload,
                                              core::TagOverrides overrides);

/// Whether `upload` needs an id of its own although `existing` has its id or its names.
bool is_another_song(const core::Song& existing, const core::Song& upload,
                     const core::TagOverrides& overrides);

/// What the uploader remembers of the file from which it made this song, at this path or before a move; or
/// null. Points into `overrides`.
const core::FileIdentity* earlier_file(const core::Song& existing, const core::TagOverrides& overrides);
/// Whether the upload is the song's own file, whose tags are authoritative, rather than another copy.
bool is_own_file(const core::Song& existing, const core::Song& upload, const core::TagOverrides& overrides);
/// Whether the upload is the lossless file of a lossy song.
bool is_better_audio(const core::Song& existing, const core::Song& upload);

/// The song under the next id to try: qualified by its position, and then by a number too.
core::Song with_next_qualifier(core::Song song);

}  // namespace kadenza::services::library
