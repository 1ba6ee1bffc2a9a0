// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <boost/json/value.hpp>

#include "interface/console.hpp"

namespace kadenza::interface {

/// For a node's report, also an older node's, or the result of import_navidrome().
void print_import(const boost::json::value& result, bool dry_run, Console& console);

}  // namespace kadenza::interface
