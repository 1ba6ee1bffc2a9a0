// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/importing/matcher.hpp"
#include "core/ingest/m3u.hpp"

namespace kadenza::core::importing {

struct MatchedM3u {
  std::string name;
  std::string encoding;
  std::vector<SongId> songs;
  std::vector<ingest::M3uEntry> unmatched;  ///< in UTF-8
};

/// Finds the songs of an M3U file in the library. Without `encoding`, a legacy file is read in the one in
/// which most of its names are found. `bytes` outlives the call.
Task<Result<MatchedM3u>> match_m3u(Matcher& matcher, std::string_view bytes, std::string encoding);

}  // namespace kadenza::core::importing
