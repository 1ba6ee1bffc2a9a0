// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "rules/importing/matcher.hpp"
#include "rules/ingest/m3u.hpp"

namespace kadenza::rules::importing {

struct MatchedM3u {
  std::string name;
  std::string encoding;
  std::vector<core::SongId> songs;
  std::vector<ingest::M3uEntry> unmatched;  ///< in UTF-8
};

/// Finds the songs of an M3U file in the library. Without `encoding`, a legacy file is read in the one in
/// which most of its names are found. `bytes` outlives the call.
core::Task<core::Result<MatchedM3u>> match_m3u(Matcher& matcher, std::string_view bytes,
                                               std::string encoding);

}  // namespace kadenza::rules::importing
