// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/song.hpp"
#include "services/blobs/sidecar_folder.hpp"

namespace kadenza::services::library {

/// Keeps a copy of each song record in a file under blobs/records, from which the record can be restored if
/// library.db loses it. Calls block; threading is as for SidecarFolder.
class RecordSidecars {
 public:
  explicit RecordSidecars(const std::filesystem::path& data, std::shared_ptr<blobs::Disk> disk = nullptr)
      : files_(data / "blobs" / "records", std::move(disk)) {}
  explicit RecordSidecars(blobs::SidecarFolder files) : files_(std::move(files)) {}

  /// Empty if it is missing or corrupt. A salvaged record has no chunks.
  std::optional<core::SongRecord> read(const core::SongId& id) const;
  /// Replaces the record and preserves the sidecar's other fields. Writes nothing if it is unchanged.
  core::Result<void> write(const core::SongRecord& record) const;
  core::Result<void> remove(const core::SongId& id) const { return files_.remove(id.text()); }
  core::Result<std::vector<core::SongId>> ids() const { return files_.ids<core::SongId>(); }

 private:
  blobs::SidecarFolder files_;
};

}  // namespace kadenza::services::library
