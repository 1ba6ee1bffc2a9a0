// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/ingest/m3u.hpp"
#include "views/environment.hpp"

namespace kadenza::views::listening {

struct MatchedM3u {
  std::string name;
  std::string encoding;
  std::vector<core::SongId> songs;
  std::vector<core::ingest::M3uEntry> unmatched;  ///< in UTF-8
};

/// Finds the songs of an M3U file in the library. Without `encoding`, a legacy file is read in the one in
/// which most of its names are found. `bytes` outlives the call.
core::Task<core::Result<MatchedM3u>> match_m3u(Environment& environment, std::string_view bytes,
                                               std::string encoding);

}  // namespace kadenza::views::listening
