// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include "services/documents/document_store.hpp"
#include "services/listeners/store.hpp"

namespace kadenza::services::listeners {

/// The Store of a standalone node. Reads are always complete, and deadlines are ignored. It writes the same
/// format as a replica, so the node can start a cluster later.
class LocalStore final : public Store {
 public:
  /// The references outlive it. `writer` is random and new at every start.
  LocalStore(documents::DocumentStore& documents, const core::Clock& clock, crdt::Writer writer)
      : documents_(documents), clock_(clock), writer_(writer) {}

  core::Task<core::Result<Read>> read(std::string name, core::Deadline deadline) override;
  core::Task<core::Result<Document>> edit(std::string name, Change change, core::Deadline deadline) override;

 private:
  documents::DocumentStore& documents_;
  const core::Clock& clock_;
  const crdt::Writer writer_;
};

}  // namespace kadenza::services::listeners
