// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <vector>

#include "services/catalogue/connection.hpp"
#include "services/catalogue/row_query.hpp"

/// The table song_keys, which finds songs by aliases, audio streams and retired album and artist ids. Entries
/// are never deleted, so readers check the rows that they lead to.
namespace kadenza::services::catalogue {

/// Writes the keys of a row. `before`: the row that it replaces, or null.
void index_song_keys(Connection& connection, const core::Song& row, const core::Song* before);

core::Result<std::vector<core::Song>> find_rows(Connection& connection, const RowQuery& query);

/// Where the songs of a retired album or artist are now.
core::Result<std::optional<core::AlbumId>> successor_of(Connection& connection, const core::AlbumId& id);
core::Result<std::optional<core::ArtistId>> successor_of(Connection& connection, const core::ArtistId& id);

}  // namespace kadenza::services::catalogue
