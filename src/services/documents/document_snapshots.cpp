// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/documents/document_snapshots.hpp"

#include "core/log.hpp"
#include "sidecar.pb.h"

namespace kadenza::services::documents {

std::optional<Revision> DocumentSnapshots::read(const core::DocumentId& id) const {
  v1::DocumentSidecar message;
  const auto payload = files_.read(id.text());
  if (!payload || !message.ParseFromString(*payload)) return std::nullopt;
  return Revision{message.state(), message.revision()};
}

void DocumentSnapshots::write(const core::DocumentId& id, const Revision& revision) const {
  v1::DocumentSidecar message;
  message.set_state(revision.state);
  message.set_revision(revision.number);
  if (const auto written = files_.write(id.text(), message.SerializeAsString()); !written)
    core::log::warn("the document snapshot {} is out of date: {}", id.text(), written.error().detail);
}

}  // namespace kadenza::services::documents
