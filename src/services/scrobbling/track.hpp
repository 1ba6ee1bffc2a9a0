// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/song.hpp"

namespace kadenza::services::scrobbling {

/// What the services are told about a song. Queued plays hold a copy, so they outlast the song's removal.
struct Track {
  std::string artist = {}, title = {}, album = {}, album_artist = {}, isrc = {};
  std::string recording_mbid = {}, release_mbid = {};  ///< well-formed or empty
  std::vector<std::string> artist_mbids = {};
  std::uint16_t number = 0;
  std::chrono::milliseconds duration{0};

  /// Texts are cut to 1,000 bytes. An unknown artist is empty.
  static Track of(const core::Song& song);

  std::string encode() const;
  static std::optional<Track> decode(std::string_view text);
  friend bool operator==(const Track&, const Track&) = default;
};

struct Listen {
  Track track;
  std::chrono::sys_seconds started{};
};

}  // namespace kadenza::services::scrobbling
