// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>

#include "services/library/editing/editing.hpp"

/// Which song an upload is, and under which names a new one is filed (docs/song-id.md).
namespace kadenza::services::library {

struct Filing {
  core::Song song;                     ///< the upload with its qualifiers and id
  std::optional<core::Song> existing;  ///< the row of the song that it is; may be removed
};

/// Matches an upload against file hashes, audio streams, ids and aliases in this node's catalogue.
core::Task<core::Result<Filing>> match_upload(const Editing& editing, core::Song upload,
                                              core::TagOverrides overrides);

/// Whether `upload` needs an id of its own although `existing` has its id or its names.
bool is_another_song(const core::Song& existing, const core::Song& upload);

/// "track 3", "disc 2, track 3" or "disc 2".
std::string position_qualifier(core::TrackPosition position);
/// The song under the next id to try: qualified by its position, and then by a number too.
core::Song with_next_qualifier(core::Song song);

}  // namespace kadenza::services::library
