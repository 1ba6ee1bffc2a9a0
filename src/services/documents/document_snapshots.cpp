// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/documents/document_snapshots.hpp"

#include "core/log.hpp"
#include "sidecar.pb.h"

namespace kadenza::services::documents {
namespace {

constexpr const char* kPresenceName = "presence";

}  // namespace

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
  save(id.text(), message.SerializeAsString());
}

std::optional<DocumentStore::Presence> DocumentSnapshots::read_presence() const {
  v1::PresenceSidecar message;
  const auto payload = files_.read(kPresenceName);
  if (!payload || !message.ParseFromString(*payload)) return std::nullopt;
  return DocumentStore::Presence{core::WallTime(std::chrono::milliseconds(message.first_ms())),
                                 core::WallTime(std::chrono::milliseconds(message.last_ms()))};
}

void DocumentSnapshots::write_presence(const DocumentStore::Presence& presence) const {
  v1::PresenceSidecar message;
  message.set_first_ms(presence.first.time_since_epoch().count());
  message.set_last_ms(presence.last.time_since_epoch().count());
  save(kPresenceName, message.SerializeAsString());
}

void DocumentSnapshots::save(const std::string& name, const std::string& payload) const {
  if (const auto written = files_.write(name, payload); !written)
    core::log::warn("the document snapshot {} is out of date: {}", name, written.error().detail);
}

}  // namespace kadenza::services::documents
