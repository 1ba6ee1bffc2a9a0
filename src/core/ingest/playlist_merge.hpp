// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "core/ids.hpp"

namespace kadenza::core::ingest {

/// The three-way merge of a playlist and its file, which both had the songs `base`. An entry goes if either
/// side removed it, and an added one stays behind its predecessor. The order is the playlist's, unless the
/// file's has changed. Pure.
std::vector<SongId> merge_playlist(const std::vector<SongId>& base, const std::vector<SongId>& file,
                                   const std::vector<SongId>& playlist);

}  // namespace kadenza::core::ingest
