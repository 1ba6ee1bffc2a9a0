// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/error.hpp"
#include "core/song.hpp"

/// Parses CUE sheets, which divide an album image (one audio file for a whole disc) into tracks. The caller
/// decodes the text and finds the audio files that the sheet names.
namespace kadenza::rules::ingest {

inline constexpr std::uint32_t kCueFramesPerSecond = 75;
inline constexpr std::size_t kCueTracksMax = 999;

/// A part of an audio file in CUE frames. `end` 0 is the end of the file.
struct CueRange {
  std::uint32_t start = 0, end = 0;

  friend bool operator==(const CueRange&, const CueRange&) = default;
};

struct CueTrack {
  core::Tags tags;  ///< with those of the whole sheet
  CueRange range;
};

struct CueFile {
  std::string name;
  std::vector<CueTrack> tracks;
};

/// The audio tracks of a sheet, given in UTF-8 with line feeds. They cover each file without gaps: a pause
/// belongs to the track before it, and audio before the first track to the first. kInvalidArgument names the
/// line that is wrong. Pure.
core::Result<std::vector<CueFile>> parse_cue_sheet(std::string_view text);

}  // namespace kadenza::rules::ingest
