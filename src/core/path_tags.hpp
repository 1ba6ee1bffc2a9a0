// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

#include "core/song.hpp"

namespace kadenza::core {

/// For a guess that finds no artist.
inline constexpr std::string_view kUnknownArtist = "Unknown Artist";

/// Guesses title, artist, album, album artist, year, disc and track from the path of an untagged file, for
/// people to confirm. docs/reference/music-files.md lists the recognised forms. Pure.
Tags tags_from_path(std::string_view path);

}  // namespace kadenza::core
