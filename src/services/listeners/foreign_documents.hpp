// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"
#include "services/documents/document_store.hpp"

namespace kadenza::services::listeners {

/// Keeps a document's bytes elsewhere, durably.
using SaveDocument = std::function<core::Result<void>(const core::DocumentId&, const std::string& state)>;

/// For a node that brings documents into another cluster, before it replicates any. Their ids depend on user
/// names only, so they would merge into the data of that cluster's users, and their tombstones would erase
/// it. Moves all out of `store`, except the radio stations and the live data of `kept_account`. Returns how
/// many it moved; after an error, each document is in the store or saved.
core::Task<core::Result<std::size_t>> set_aside_foreign(documents::DocumentStore& store,
                                                        std::string kept_account, SaveDocument save);

/// For a node whose cluster document was replaced, before it replicates anything. The removal of a user may
/// have gone with the old document, and then its tombstones must not reach the other nodes. Those nodes erase
/// the accounts that are removed in the cluster by themselves. Can be repeated after an error.
core::Task<core::Result<void>> withdraw_erasures(documents::DocumentStore& store);

}  // namespace kadenza::services::listeners
