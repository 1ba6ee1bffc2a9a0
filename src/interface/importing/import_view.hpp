// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <span>

#include <boost/json/value.hpp>

#include "interface/console.hpp"
#include "rules/importing/history.hpp"

/// Prints the JSON report of an import for the command line. A missing member counts as empty or zero.
namespace kadenza::interface {

/// Adds what the command itself left out to a result such as print_import() takes.
void add_skipped(boost::json::value& result, std::span<const rules::importing::Skipped> skipped);

/// For a node's report or the result of import_navidrome().
void print_import(const boost::json::value& result, bool dry_run, Console& console);

}  // namespace kadenza::interface
