// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

#include "rules/importing/input.hpp"
#include "rules/importing/unique_entries.hpp"

/// Reads playlists, liked songs and play histories from CSV files. The columns are detected from the first
/// row. The functions keep no state.
namespace kadenza::rules::importing {

/// Whether a text that begins so is a table of songs: Exportify's, a Last.fm history without headers, or any
/// with English or Spanish headers for title and artist. Pure.
bool is_csv_head(std::string_view head);

/// Adds the rows as plays if they have times, and otherwise as playlists or stars. A spreadsheet may have
/// changed the delimiter and the encoding. `text` is as unify_text_file() gives it. False if no row names a
/// song. Errors: kInvalidArgument, kTooLarge.
core::Result<bool> read_csv(std::string_view text, const Input& file, UniqueEntries& entries);

}  // namespace kadenza::rules::importing
