// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/amendment_sidecars.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

#include "core/amendments.hpp"
#include "core/date_added.hpp"
#include "core/sha256.hpp"
#include "services/catalogue/row_version.hpp"
#include "services/catalogue/song_codec.hpp"
#include "services/formats/song_proto.hpp"
#include "song.pb.h"

namespace kadenza::services::library {
namespace {

/// Fewer rows get their own files, which a later change replaces.
constexpr std::ptrdiff_t kBundleRowsMin = 32;

std::optional<core::Song> parse_sidecar_row(const std::string& bytes) {
  v1::Song message;
  return message.ParseFromString(bytes) ? formats::from_proto(message) : std::nullopt;
}

bool is_only_dated(const core::Song& row) {
  const auto is_date = [](const core::Amendment& one) { return one.field == core::kAddedField; };
  const auto is_correction = [&](const core::Amendment& one) { return one.from_user() && !is_date(one); };
  const auto amendments = core::amendments_of(row);
  return std::ranges::any_of(amendments, is_date) && std::ranges::none_of(amendments, is_correction);
}

}  // namespace

std::optional<core::Song> AmendmentSidecars::read(const core::SongId& id) const {
  const auto payload = files_.read(id.text());
  return payload ? parse_sidecar_row(*payload) : std::nullopt;
}

std::vector<core::Song> AmendmentSidecars::read_bundle(const core::Digest& name) const {
  const auto payload = bundles_.read(name.text()).value_or("");
  const auto texts =
      catalogue::decode_texts({reinterpret_cast<const std::uint8_t*>(payload.data()), payload.size()});
  std::vector<core::Song> rows;
  if (!texts) return rows;
  for (const auto& text : *texts) {
    if (auto row = parse_sidecar_row(text)) rows.push_back(std::move(*row));
  }
  return rows;
}

core::Result<void> AmendmentSidecars::merge(std::span<const core::Song> rows,
                                            const catalogue::Catalogue::Merged& merged) {
  const bool bundled = std::ranges::count_if(rows, is_only_dated) >= kBundleRowsMin;
  std::set<core::SongId> changed;
  for (const auto& before : merged.superseded) changed.insert(before.id);
  core::Result<void> outcome;
  std::vector<std::string> dated;
  for (const auto& row : rows) {
    if (!bundled || !is_only_dated(row)) {
      if (auto written = merge(row); !written) outcome = std::move(written);
    } else if (merged.added > 0 || changed.contains(row.id)) {
      dated.push_back(formats::serialize(row));
    }
  }
  if (dated.empty()) return outcome;
  const auto encoded = catalogue::encode_texts(dated);
  const std::string payload(encoded.begin(), encoded.end());
  const std::lock_guard lock(mutex_);
  KADENZA_TRY_VOID(bundles_.write(core::sha256(payload).text(), payload));
  return outcome;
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
  KADENZA_TRY(const auto bundles, bundles_.ids<core::Digest>());
  for (const auto& name : bundles) {
    if (stop.stop_requested()) return {};
    KADENZA_TRY_VOID(catalogue.merge(read_bundle(name)));
  }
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
