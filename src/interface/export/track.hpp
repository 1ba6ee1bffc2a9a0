// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string>

#include "middleware/client.hpp"

namespace kadenza::interface {

/// A song to export.
struct ExportTrack {
  middleware::SongInfo song;  ///< without `json`, so that a large library fits in memory
  std::string album_artist;   ///< under whom the library lists it
  std::string album_id;       ///< empty without an album
  std::uint16_t disc = 0;
  std::uint16_t number = 0;
  bool multi_disc = false;
};

}  // namespace kadenza::interface
