// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <vector>

#include "core/ids.hpp"

/// Reconciles a playlist that was edited both in the library and in its file. The merge always succeeds;
/// there are no conflicts for the user to resolve.
namespace kadenza::rules::ingest {

/// The three-way merge of a playlist and its file, which both had the songs `base`. An entry goes if either
/// side removed it, and an added one stays behind its predecessor. The order is the playlist's, unless the
/// file's has changed. Pure.
std::vector<core::SongId> merge_playlist(const std::vector<core::SongId>& base,
                                         const std::vector<core::SongId>& file,
                                         const std::vector<core::SongId>& playlist);

}  // namespace kadenza::rules::ingest
