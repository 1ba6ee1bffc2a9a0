// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/amendment_sidecars.hpp"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

#include <fcntl.h>
#include <unistd.h>

#include "core/amendments.hpp"
#include "core/date_added.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"
#include "core/sha256.hpp"
#include "core/unique_fd.hpp"
#include "services/blobs/posix_error.hpp"
#include "services/catalogue/row_version.hpp"
#include "services/catalogue/song_codec.hpp"
#include "services/formats/song_proto.hpp"
#include "song.pb.h"

namespace kadenza::services::library {
namespace {

/// Fewer rows get their own files, which a later change replaces.
constexpr std::ptrdiff_t kBundleRowsMin = 32;
constexpr std::size_t kBundleRows = 1000;  ///< of one that replaces others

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

std::optional<std::vector<core::Song>> AmendmentSidecars::read_bundle(const core::Digest& name) const {
  const auto payload = bundles_.read(name.text());
  if (!payload) return std::nullopt;
  const auto texts =
      catalogue::decode_texts({reinterpret_cast<const std::uint8_t*>(payload->data()), payload->size()});
  if (!texts) return std::nullopt;
  std::vector<core::Song> rows;
  for (const auto& text : *texts) {
    auto row = parse_sidecar_row(text);
    if (!row) return std::nullopt;
    rows.push_back(std::move(*row));
  }
  return rows;
}

core::Result<core::Digest> AmendmentSidecars::write_bundle(const std::vector<std::string>& rows) {
  const auto encoded = catalogue::encode_texts(rows);
  const std::string payload(encoded.begin(), encoded.end());
  const auto name = core::sha256(payload);
  const std::lock_guard lock(mutex_);
  // Writing it again would put a file that is not on the disk yet in the place of one that is.
  if (bundles_.read(name.text()) != payload) KADENZA_TRY_VOID(bundles_.write(name.text(), payload));
  return name;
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
  if (!dated.empty()) KADENZA_TRY_VOID(write_bundle(dated));
  return outcome;
}

core::Result<void> AmendmentSidecars::merge(const core::Song& row) {
  if (std::ranges::none_of(core::amendments_of(row), &core::Amendment::from_user)) return {};
  const std::lock_guard lock(mutex_);
  const auto before = read(row.id);
  const auto after = before ? catalogue::merged_row(*before, row) : row;
  // A hold without bytes has no record to restore, and its tombstone is not worth a file.
  if (core::Hold::of(after) && (after.missing || core::is_expired(after)))
    return before ? files_.remove(row.id.text()) : core::Result<void>();
  if (after == before) return {};
  return files_.write(row.id.text(), formats::serialize(after));
}

/// An old bundle is deleted only once every one of its rows is in a new bundle that has been read back and is
/// on the disk.
core::Result<void> AmendmentSidecars::replace_bundles(std::set<core::Digest> old,
                                                      std::span<const DatedSong> songs,
                                                      const catalogue::Catalogue& catalogue) {
  while (!songs.empty()) {
    const auto some = songs.first(std::min(songs.size(), kBundleRows));
    songs = songs.subspan(some.size());
    std::vector<std::string> rows;
    for (const auto& song : some) {
      KADENZA_TRY(const auto row, catalogue.row(song.second));
      rows.push_back(formats::serialize(row));
    }
    KADENZA_TRY(const auto name, write_bundle(rows));
    if (!read_bundle(name)) return core::fail(core::Errc::kCorrupted, "a new bundle cannot be read back");
    old.erase(name);
  }
  const core::UniqueFd folder(::open(blobs_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder || ::syncfs(folder.get()) != 0) return blobs::posix_failure(errno, "flush the new bundles");
  const std::lock_guard lock(mutex_);
  for (const auto& name : old) KADENZA_TRY_VOID(bundles_.remove(name.text()));
  return {};
}

core::Result<void> AmendmentSidecars::reconcile_bundles(catalogue::Catalogue& catalogue,
                                                        const std::stop_token& stop) {
  KADENZA_TRY(const auto names, bundles_.ids<core::Digest>());
  std::set<core::Digest> merged;
  std::vector<DatedSong> songs;
  for (const auto& name : names) {
    if (stop.stop_requested()) return {};
    const auto rows = read_bundle(name);
    if (!rows) continue;
    KADENZA_TRY_VOID(catalogue.merge(*rows));
    merged.insert(name);
    for (const auto& row : *rows) songs.emplace_back(row.first_stored, row.id);
  }
  const auto row_count = songs.size();
  std::ranges::sort(songs);
  songs.erase(std::ranges::unique(songs).begin(), songs.end());
  const auto needed = (songs.size() + kBundleRows - 1) / kBundleRows;
  if (row_count <= songs.size() + songs.size() / 2 && merged.size() <= 4 * needed) return {};
  // The old bundles are as good as before, so a full disk does not fail the recovery.
  if (const auto replaced = replace_bundles(std::move(merged), songs, catalogue); !replaced)
    core::log::warn("cannot merge the files in blobs/dates: {}", replaced.error().detail);
  return {};
}

core::Result<void> AmendmentSidecars::reconcile(catalogue::Catalogue& catalogue,
                                                const std::stop_token& stop) {
  constexpr std::size_t kBatch = 500;
  KADENZA_TRY_VOID(reconcile_bundles(catalogue, stop));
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
