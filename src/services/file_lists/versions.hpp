// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "services/file_lists/file_lists.hpp"

/// The entries that a folder's file list had earlier, each valid from its `since` to just before its `until`
/// (docs/reference/formats/folders.md). They keep no bytes: those are in the trash, or under another path.
/// They are only appended, to shards of their own, so no scan needs them in memory. Errors are those of the
/// store.
namespace kadenza::services::file_lists {

struct Version {
  std::string path;
  rules::ingest::KnownFile file;
};

/// May be repeated after a failure. Also drops the shards whose versions have long left the trash.
core::Task<core::Result<void>> add_versions(listeners::Store& store, std::string folder_id,
                                            std::vector<Version> versions, core::Deadline deadline);
/// In no particular order. False if too few nodes answered, so that some may be missing.
core::Task<core::Result<bool>> visit_versions(listeners::Store& store, std::string folder_id,
                                              FileVisitor visit, core::Deadline deadline);
using VersionFilter = std::function<bool(const std::string& path, const rules::ingest::KnownFile& file)>;
/// Deletes those that match. False as above.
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
