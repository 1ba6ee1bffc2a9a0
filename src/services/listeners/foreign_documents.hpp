// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <string>

#include "core/error.hpp"
#include "core/task.hpp"
#include "services/documents/document_store.hpp"

/// Rewrites this node's personal data when its cluster changes, so that replicating it cannot damage the data
/// of other users. Only the local store is changed; it must outlive the call.
namespace kadenza::services::listeners {

/// Maps old account keys to new ones. The new key of a removed account is empty.
using MovedAccounts = std::map<std::string, std::string>;

/// For a node that brings documents into another cluster, before it replicates any. Their ids depend on
/// account keys, so they would merge into the data of that cluster's users, and their tombstones would erase
/// it. Moves each account's data to its new key, and drops tombstones, the share policy and the data of
/// removed accounts. Documents of no account stay. Can be repeated after an error.
core::Task<core::Result<void>> move_personal_data(documents::DocumentStore& store, MovedAccounts accounts);

/// For a node whose cluster document was replaced, before it replicates anything. The removal of a user may
/// have gone with the old document, and then its tombstones must not reach the other nodes. Those nodes erase
/// the accounts that are removed in the cluster by themselves. Can be repeated after an error.
core::Task<core::Result<void>> withdraw_erasures(documents::DocumentStore& store);

}  // namespace kadenza::services::listeners
