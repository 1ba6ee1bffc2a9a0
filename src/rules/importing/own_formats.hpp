// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include <boost/json/object.hpp>

#include "rules/importing/history.hpp"
#include "rules/importing/input.hpp"

/// Kadenza's own files: the export of one user's data, and the JSON Lines in which the command line sends
/// what it has read (docs/reference/formats/personal-data.md). Unlike the other readers, these refuse a value
/// of the wrong type.
namespace kadenza::rules::importing {

inline constexpr std::string_view kBackupFormat = "kadenza-personal-data";
inline constexpr unsigned kBackupVersion = 1;
inline constexpr std::string_view kLinesFormat = "kadenza-history";

core::Result<void> read_backup(const boost::json::object& file, History& history);
/// Reads what write_lines() wrote. `history` must be empty.
core::Result<void> read_lines(Input& file, History& history);
/// Compressed with gzip. Without the queue.
std::string write_lines(const History& history);

}  // namespace kadenza::rules::importing
