// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "core/error.hpp"
#include "distributed/cluster/state.hpp"
#include "distributed/enrolment/standing.hpp"
#include "distributed/kademlia/contact.hpp"

/// Reads and checks the cluster state saved in a data folder, before the node starts. The functions may block
/// and are for the main thread.
namespace kadenza::operations {

using SavedDocument = std::optional<distributed::cluster::ClusterState>;

/// Empty without the file. kCorrupted names the file and the remedy.
core::Result<SavedDocument> read_saved_document(const std::filesystem::path& data);

/// Issuers of release 0.1.0 gave their address as 0.0.0.0 or [::]. Replaces such seeds with the addresses in
/// the join token, if it is still given, and with the hosts of the issuer's HTTP URLs.
void repair_seeds(std::vector<distributed::kademlia::Contact>& seeds, const std::optional<std::string>& token,
                  const SavedDocument& document);

/// kConflict, with instructions for the operator, unless the node is alone in its cluster.
core::Result<void> check_may_leave(const SavedDocument& document, const core::NodeId& self);

/// For an authority that the node has known: whether its issuer has been removed since.
bool is_removed_issuer(const SavedDocument& document, const core::Digest& authority);

/// kNotFound when a node that knows other members has lost its document: a new one would overwrite the
/// cluster's settings and the admin's password.
core::Result<void> check_document_present(const std::filesystem::path& data,
                                          const distributed::enrolment::Standing& standing);

}  // namespace kadenza::operations
