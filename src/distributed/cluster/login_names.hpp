// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <map>
#include <string>

#include "services/crdt/final_map.hpp"
#include "services/crdt/stamp.hpp"

/// Resolves conflicts between accounts that were created with the same login name
/// (docs/design/decisions/accounts.md). The functions are pure.
namespace kadenza::distributed::cluster {

/// The id of the account that the write with this stamp creates. Ids sort in the order of creation.
std::string new_account_id(services::crdt::Stamp stamp);

/// Login names by key, for the accounts in `users` that cannot have the name they were created with.
///
/// Among accounts with equivalent names, those without an id keep theirs, or else the oldest does. Removed
/// accounts take part, so a removal renames nobody. Every node derives the same names from the same document.
using RenamedAccounts = std::map<std::string, std::string, std::less<>>;
RenamedAccounts renamed_accounts(const services::crdt::FinalMap& users);

}  // namespace kadenza::distributed::cluster
