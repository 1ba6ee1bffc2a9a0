// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>

#include "core/music_library.hpp"

namespace kadenza::core {

/// Searches, and replaces each hit with the lead of its group, so that any spelling finds it. A group comes
/// once in a page, but may come again in the next. If the query names a composer, that one's albums are hits
/// too.
Task<Result<SearchResults>> grouped_search(MusicLibrary& library, SearchRequest request, Deadline deadline);

/// The song, or if it lacks this cover or lyrics, the first copy of its track that has them.
Task<Result<Song>> copy_with(std::optional<Digest> Song::*part, MusicLibrary& library, SongId id,
                             Deadline deadline);

}  // namespace kadenza::core
