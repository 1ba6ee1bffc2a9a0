// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/music_library.hpp"
#include "rules/ingest/folder_plan.hpp"

namespace kadenza::views {

/// The query parameters and form fields of POST /api/v1/songs.
struct UploadParameters {
  core::TagOverrides overrides;
  std::string path;
  bool guess = false;
  /// The sizes of the parts that precede the audio in a raw body, in this order.
  std::size_t cover_bytes = 0, artist_picture_bytes = 0, lyrics_bytes = 0;
  std::string image;  ///< the audio is `range` of this CUE image instead of the body
  rules::ingest::CueRange range;

  /// Sets one parameter. Ignores unknown names. kInvalidArgument for a bad value.
  core::Result<void> take(std::string_view name, std::string value);
};

/// The parameters with which a song is stored as planned.
std::string upload_query(const rules::ingest::PlannedSong& song);

}  // namespace kadenza::views
