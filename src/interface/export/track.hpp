// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string>

#include "middleware/client.hpp"

namespace kadenza::interface {

/// What an export needs to name, download and describe one song. A plain value, kept for the whole run.
struct ExportTrack {
  middleware::SongInfo song;  ///< without `json`, so that a large library fits in memory
  std::string album_artist;   ///< the artist that the library lists it under
  std::string album_id;       ///< empty without an album
  std::uint16_t disc = 0;
  std::uint16_t number = 0;
  bool multi_disc = false;
  std::string album_folder{};  ///< the title with its qualifier; empty without an album
  std::string tags{};          ///< core::TagValues as JSON, which takes less memory
  std::string cover_hash{}, lyrics_hash{};
  bool attachments_corrected = false;  ///< a user set or cleared the cover or lyrics
};

}  // namespace kadenza::interface
