// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "services/blobs/sidecar_folder.hpp"
#include "services/documents/document_store.hpp"

namespace kadenza::services::documents {

/// A document's state with the number of the local write that stored it.
struct Revision {
  std::string state;
  std::int64_t number = 0;

  friend bool operator==(const Revision&, const Revision&) = default;
};

/// A second copy of each document, outside library.db. Threading as for SidecarFolder. A failed write is only
/// logged, because the change itself has been committed.
class DocumentSnapshots {
 public:
  explicit DocumentSnapshots(const std::filesystem::path& folder) : files_(folder) {}

  std::optional<Revision> read(const core::DocumentId& id) const;
  void write(const core::DocumentId& id, const Revision& revision) const;
  core::Result<void> remove(const core::DocumentId& id) const { return files_.remove(id.text()); }
  core::Result<std::vector<core::DocumentId>> ids() const { return files_.ids<core::DocumentId>(); }

  /// Kept with the documents, so that restored ones cannot pass for recent and undo forgotten removals.
  std::optional<DocumentStore::Presence> read_presence() const;
  void write_presence(const DocumentStore::Presence& presence) const;

 private:
  void save(const std::string& name, const std::string& payload) const;

  blobs::SidecarFolder files_;
};

}  // namespace kadenza::services::documents
