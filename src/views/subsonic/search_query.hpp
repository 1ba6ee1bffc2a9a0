// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "core/song.hpp"

namespace kadenza::views::subsonic {

/// A search as apps write it: plain words, or fields as in `artist:"X" AND title:"Y"`. Pure.
struct SearchQuery {
  std::string words;                 ///< for the library's search, which matches them in any field
  std::string artist, album, title;  ///< empty if not given

  static SearchQuery parse(std::string_view text);

  bool has_fields() const { return !artist.empty() || !album.empty() || !title.empty(); }
  /// 0 if a given field does not contain its text; otherwise higher for each that equals it. Case and
  /// punctuation are ignored, because DSub takes the texts from file names.
  int score(const core::Tags& tags) const;
};

}  // namespace kadenza::views::subsonic
