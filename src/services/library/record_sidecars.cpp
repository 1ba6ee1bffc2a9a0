// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/record_sidecars.hpp"

#include "services/formats/song_proto.hpp"
#include "sidecar.pb.h"

namespace kadenza::services::library {

std::optional<core::SongRecord> RecordSidecars::read(const core::SongId& id) const {
  v1::RecordSidecar message;
  const auto payload = files_.read(id.text());
  if (!payload || !message.ParseFromString(*payload)) return std::nullopt;
  return formats::from_proto(message.record());
}

core::Result<void> RecordSidecars::write(const core::SongRecord& record) const {
  const auto name = record.song.id.text();
  v1::RecordSidecar message;
  const auto before = files_.read(name);
  if (before && !message.ParseFromString(*before)) message.Clear();
  message.clear_record();
  formats::to_proto(record, *message.mutable_record());
  const auto after = message.SerializeAsString();
  if (after == before) return {};
  return files_.write(name, after);
}

}  // namespace kadenza::services::library
