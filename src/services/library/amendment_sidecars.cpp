// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/amendment_sidecars.hpp"

#include <algorithm>

#include "core/amendments.hpp"
#include "services/catalogue/row_version.hpp"
#include "services/formats/song_proto.hpp"
#include "song.pb.h"

namespace kadenza::services::library {

std::optional<core::Song> AmendmentSidecars::read(const core::SongId& id) const {
  v1::Song message;
  const auto payload = files_.read(id.text());
  if (!payload || !message.ParseFromString(*payload)) return std::nullopt;
  return formats::from_proto(message);
}

core::Result<void> AmendmentSidecars::merge(const core::Song& row) {
  if (std::ranges::none_of(core::amendments_of(row), &core::Amendment::from_user)) return {};
  const std::lock_guard lock(mutex_);
  const auto before = read(row.id);
  const auto after = before ? catalogue::merged_row(*before, row) : row;
  if (after == before) return {};
  return files_.write(row.id.text(), formats::serialize(after));
}

core::Result<void> AmendmentSidecars::reconcile(catalogue::Catalogue& catalogue,
                                                const std::stop_token& stop) {
  constexpr std::size_t kBatch = 500;
  KADENZA_TRY(const auto ids, files_.ids<core::SongId>());
  std::vector<core::Song> newer;
  for (const auto& id : ids) {
    if (stop.stop_requested()) return {};
    auto sidecar = read(id);
    const auto row = catalogue.row(id);
    if (row && *row != sidecar) KADENZA_TRY_VOID(merge(*row));
    if (sidecar && (!row || *row != *sidecar)) newer.push_back(std::move(*sidecar));
    if (newer.size() == kBatch) KADENZA_TRY_VOID(catalogue.merge(std::exchange(newer, {})));
  }
  if (!newer.empty()) KADENZA_TRY_VOID(catalogue.merge(newer));
  return {};
}

}  // namespace kadenza::services::library
