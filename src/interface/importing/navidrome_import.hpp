// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "interface/importing/history_sender.hpp"
#include "interface/importing/navidrome_database.hpp"

namespace kadenza::interface {

/// Imports the dates added and radio stations, then the data of each user who has an account: the one of the
/// same name, or the one that a mapping "OLD=NEW" gives; "OLD=" leaves a user out. Without the admin role
/// only the caller's account counts. A wrong mapping fails before anything is written. The references outlive
/// the call.
///
/// The result is {"source", "library": REPORT, "users": [REPORT with "name" and "user"], "skipped_users":
/// [NAME]}.
core::Task<core::Result<boost::json::value>> import_navidrome(middleware::Client& client,
                                                              HistorySender& sender,
                                                              NavidromeDatabase& database,
                                                              std::vector<std::string> mappings);

}  // namespace kadenza::interface
