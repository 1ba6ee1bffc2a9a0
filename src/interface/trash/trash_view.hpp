// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include <boost/json/value.hpp>

#include "interface/console.hpp"

// Prints the entries of GET /api/v1/trash for people.
namespace kadenza::interface {

/// Its path, else its song's names, else its hash; fit for a terminal.
std::string trash_entry_name(const boost::json::value& entry);

/// The distinct files by hash, each with the entry that names it best. A song and the holds of its file are
/// entries of their own. Points into `entries`.
std::map<std::string, const boost::json::value*> trash_files_of(const boost::json::array& entries);

/// A table with `id_length` characters of each id, and a line with the totals.
void print_trash_entries(Console& console, const boost::json::array& entries, std::size_t id_length);
void print_trash(Console& console, const boost::json::value& trash);
/// The `skipped` of a result of `trash empty`, by reason. `entries` supplies the names of the files.
void print_skipped(Console& console, const boost::json::value& emptied, const boost::json::array& entries);
/// All of that result.
void print_emptied(Console& console, const boost::json::value& emptied, const boost::json::array& entries);

}  // namespace kadenza::interface
