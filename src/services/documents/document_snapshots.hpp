// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "services/blobs/sidecar_folder.hpp"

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

 private:
  blobs::SidecarFolder files_;
};

}  // namespace kadenza::services::documents
