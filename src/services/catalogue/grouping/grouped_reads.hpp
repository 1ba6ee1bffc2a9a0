// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "core/music_library.hpp"
#include "services/catalogue/connection.hpp"
#include "services/catalogue/rows.hpp"
#include "services/catalogue/writing.hpp"

/// Reads the catalogue through `group_members`. kCorrupted for a corrupt row.
namespace kadenza::services::catalogue {

/// The rows of the item's group, the lead first. Empty if it is in none.
core::Result<std::vector<Row<core::Album>>> versions_of(Connection& connection, const core::AlbumId& id);
core::Result<std::vector<Row<core::Artist>>> spellings_of(Connection& connection, const core::ArtistId& id);

/// What stands for the item's group: its lead, with the group's sums and with what only other members have.
core::Result<core::Song> grouped(Connection& connection, core::Song song);
core::Result<core::Album> grouped(Connection& connection, core::Album album);
core::Result<core::Artist> grouped(Connection& connection, core::Artist artist);

/// For a list that meets `item`: what stands for its group, or none if an earlier member `is_listed` too. So
/// a group comes once in a list that has any of its members.
core::Result<std::optional<core::Song>> listed_once(Connection& connection, core::Song item,
                                                    const std::function<bool(const core::Song&)>& is_listed);
core::Result<std::optional<core::Album>> listed_once(Connection& connection, core::Album item,
                                                     const std::function<bool(const core::Album&)>& is_listed,
                                                     bool by_year = false);

}  // namespace kadenza::services::catalogue
