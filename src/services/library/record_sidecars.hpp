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

/// The copy of each record that is kept beside the audio. Threading as for SidecarFolder.
class RecordSidecars {
 public:
  explicit RecordSidecars(const std::filesystem::path& data, std::shared_ptr<blobs::Disk> disk = nullptr)
      : files_(data / "blobs" / "records", std::move(disk)) {}

  /// Empty if it is missing or corrupt. A salvaged record has no chunks.
  std::optional<core::SongRecord> read(const core::SongId& id) const;
  /// Keeps the file's other fields.
  core::Result<void> write(const core::SongRecord& record) const;
  core::Result<void> remove(const core::SongId& id) const { return files_.remove(id.text()); }
  core::Result<std::vector<core::SongId>> ids() const { return files_.ids<core::SongId>(); }

 private:
  blobs::SidecarFolder files_;
};

}  // namespace kadenza::services::library
