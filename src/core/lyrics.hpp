// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Lyrics as a list of lines, with start times if the source has them. Parsing cannot fail: text without
/// timestamps gives unsynchronised lyrics.
namespace kadenza::core {

inline constexpr std::size_t kLyricsBytesMax = std::size_t{256} * 1024;

struct Lyrics {
  struct Line {
    std::optional<std::chrono::milliseconds> start;  ///< set if and only if `synced`
    std::string text;

    friend bool operator==(const Line&, const Line&) = default;
  };

  bool synced = false;
  std::vector<Line> lines;  ///< by start time if `synced`
};

/// Parses LRC or plain UTF-8 text. Applies `[offset:]`; drops other LRC headers and word timestamps. Pure.
Lyrics parse_lyrics(std::string_view text);

}  // namespace kadenza::core
