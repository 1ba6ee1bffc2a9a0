// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "services/blobs/sidecar_folder.hpp"
#include "services/catalogue/catalogue.hpp"

namespace kadenza::services::library {

/// Keeps copies of the catalogue rows that users have amended in files outside library.db. The copies outlast
/// the song's record, so that a rebuilt database still has its tombstones. An import sets the date added of a
/// whole library, so rows dated together share one immutable file, a bundle. Thread-safe; calls block.
class AmendmentSidecars {
 public:
  explicit AmendmentSidecars(const std::filesystem::path& data, std::shared_ptr<blobs::Disk> disk = nullptr)
      : blobs_(data / "blobs"),
        files_(data / "blobs" / "amendments", disk),
        bundles_(data / "blobs" / "dates", std::move(disk)) {}

  /// Empty if it is missing or corrupt.
  std::optional<core::Song> read(const core::SongId& id) const;
  /// Saves those of `rows` that a user has amended. `merged` is the result of merging them into the
  /// catalogue. After a failure it goes on with the other rows.
  core::Result<void> merge(std::span<const core::Song> rows, const catalogue::Catalogue::Merged& merged);
  /// Merges all sidecars into the catalogue, and the catalogue's rows into them. Replaces the bundles if
  /// they are many or largely outdated, so that its next run reads little more than one row for each song.
  core::Result<void> reconcile(catalogue::Catalogue& catalogue, const std::stop_token& stop);

 private:
  using DatedSong = std::pair<core::WallTime, core::SongId>;  ///< first stored: sorts as the database does

  core::Result<void> merge(const core::Song& row);
  /// None if any of it is corrupt.
  std::optional<std::vector<core::Song>> read_bundle(const core::Digest& name) const;
  core::Result<core::Digest> write_bundle(const std::vector<std::string>& rows);
  core::Result<void> reconcile_bundles(catalogue::Catalogue& catalogue, const std::stop_token& stop);
  /// The catalogue has merged the bundles `old`, whose rows are those of `songs`.
  core::Result<void> replace_bundles(std::set<core::Digest> old, std::span<const DatedSong> songs,
                                     const catalogue::Catalogue& catalogue);

  const std::filesystem::path blobs_;
  blobs::SidecarFolder files_, bundles_;
  std::mutex mutex_;  // serialises writes
};

}  // namespace kadenza::services::library
