// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "services/catalogue/connection.hpp"

namespace kadenza::services::catalogue {

/// Rebuilds albums, artists, genres and lists from the songs, after the rules for grouping them have changed.
/// Needs the current schema and an open transaction. A corrupt row is taken from its record if this node has
/// one, and otherwise left to anti-entropy.
core::Result<void> regroup(Connection& connection);

}  // namespace kadenza::services::catalogue
