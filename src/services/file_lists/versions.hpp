// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/song_editor.hpp"
#include "services/file_lists/file_lists.hpp"

/// Stores the history of a folder's file list. A version is an earlier entry, valid from its `since` to just
/// before its `until` (docs/reference/formats/folders.md). It holds metadata only; the content is in the
/// trash or under another path. Versions are only appended, to shards of their own, so no scan needs them in
/// memory. Errors are those of the store.
namespace kadenza::services::file_lists {

/// The trash counts only the days on which a node runs, so it may keep a file for longer than kRetention.
inline constexpr auto kVersionLifetime = 3 * core::kRetention;

struct Version {
  std::string path;
  rules::ingest::KnownFile file;
};

/// The index of a folder's versions. Shard N is that name, a slash and N.
std::string versions_index(std::string_view folder_id);
/// The value of a shard's field; none if it is malformed.
std::optional<Version> decode_version(std::string_view value);

/// Appends versions; safe to retry after a failure. Also drops the shards whose versions have long left the
/// trash.
core::Task<core::Result<void>> add_versions(listeners::Store& store, std::string folder_id,
                                            std::vector<Version> versions, core::Deadline deadline);
/// Passes every version to `visit`, in no particular order. False if too few nodes answered, so that some may
/// be missing.
core::Task<core::Result<bool>> visit_versions(listeners::Store& store, std::string folder_id,
                                              FileVisitor visit, core::Deadline deadline);
using VersionFilter = std::function<bool(const std::string& path, const rules::ingest::KnownFile& file)>;
/// Deletes the versions that match. False if too few nodes answered, so that some may remain.
core::Task<core::Result<bool>> drop_versions(listeners::Store& store, std::string folder_id,
                                             VersionFilter matches, core::Deadline deadline);

struct Snapshot {
  rules::ingest::KnownFiles::Files files;  ///< none is marked as deleted
  bool complete = true;
};
/// The folder as its last scan before `time` left it. Empty before its first scan.
core::Task<core::Result<Snapshot>> files_at(listeners::Store& store, std::string folder_id,
                                            core::WallTime time, core::Deadline deadline);

}  // namespace kadenza::services::file_lists
