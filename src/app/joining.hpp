// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>

#include "app/saved_cluster.hpp"
#include "core/error.hpp"
#include "core/task.hpp"
#include "distributed/enrolment/first_start.hpp"
#include "services/documents/document_store.hpp"

/// What a join does to the data that a folder already has.
///
/// The personal data must fit the users of the new cluster document before the node replicates anything. So
/// a join that replaces the document first writes a marker file, and every start finishes the work that the
/// marker names. A crash or a full disk in between only delays it.
namespace kadenza::app {

/// Saves the cluster document that an issuer has sent, merged with `before` if that is of the same cluster.
/// What a removed node wrote is dropped. Blocking.
distributed::enrolment::SaveDocument save_document_in(std::filesystem::path data, SavedDocument before);

/// Does nothing without a marker. After an error the node must not start. Blocks its thread on small files.
core::Task<core::Result<void>> finish_join(std::filesystem::path data,
                                           services::documents::DocumentStore& documents);

}  // namespace kadenza::app
