// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <stop_token>
#include <utility>
#include <vector>

#include "services/blobs/sidecar_folder.hpp"
#include "services/catalogue/catalogue.hpp"

namespace kadenza::services::library {

/// Copies of the rows that users have amended. They outlast the song's record, so that a rebuilt database
/// still has its tombstones. Rows that got their dates added together share one immutable file, a bundle:
/// an import dates a whole library. Thread-safe; calls block.
class AmendmentSidecars {
 public:
  explicit AmendmentSidecars(const std::filesystem::path& data, std::shared_ptr<blobs::Disk> disk = nullptr)
      : files_(data / "blobs" / "amendments", disk), bundles_(data / "blobs" / "dates", std::move(disk)) {}

  /// Empty if it is missing or corrupt.
  std::optional<core::Song> read(const core::SongId& id) const;
  /// Keeps those of the rows that a user has amended. `merged` is what the catalogue made of them. After a
  /// failure it goes on with the other rows.
  core::Result<void> merge(std::span<const core::Song> rows, const catalogue::Catalogue::Merged& merged);
  /// Merges all sidecars into the catalogue, and the catalogue's rows into them.
  core::Result<void> reconcile(catalogue::Catalogue& catalogue, const std::stop_token& stop);

 private:
  core::Result<void> merge(const core::Song& row);
  /// Empty if it is corrupt.
  std::vector<core::Song> read_bundle(const core::Digest& name) const;

  blobs::SidecarFolder files_, bundles_;
  std::mutex mutex_;  // serialises writes
};

}  // namespace kadenza::services::library
