// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <utility>

#include "services/blobs/sidecar_folder.hpp"
#include "services/catalogue/catalogue.hpp"

namespace kadenza::services::library {

/// Copies of the rows that users have amended. They outlast the song's record, so that a rebuilt database
/// still has its tombstones. Thread-safe; calls block.
class AmendmentSidecars {
 public:
  explicit AmendmentSidecars(const std::filesystem::path& data, std::shared_ptr<blobs::Disk> disk = nullptr)
      : files_(data / "blobs" / "amendments", std::move(disk)) {}

  /// Empty if it is missing or corrupt.
  std::optional<core::Song> read(const core::SongId& id) const;
  /// Merges the row into its sidecar, if a user has amended it.
  core::Result<void> merge(const core::Song& row);
  /// Merges all sidecars into the catalogue, and the catalogue's rows into them.
  core::Result<void> reconcile(catalogue::Catalogue& catalogue, const std::stop_token& stop);

 private:
  blobs::SidecarFolder files_;
  std::mutex mutex_;  // serialises writes
};

}  // namespace kadenza::services::library
