// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "rules/journal/journal.hpp"
#include "services/listeners/store.hpp"

/// The replicated list of what `folder erase` and `trash empty ID` have deleted from a folder. It tells those
/// from other deletions, which the attics outlast (docs/reference/formats/attic.md).
namespace kadenza::services::folders {

/// The value of this release's entries in `erased-files`. Those of older releases are empty.
inline constexpr const char* kErasedWithPurge = "purged";

/// A purge names bytes at any path, bytes at one path, or one path's recording with any tags. For a path
/// without audio, the last means all its versions. The keys reveal no path.
std::string purge_key(const core::Digest& file);
std::string purge_key(const std::string& path, const core::Digest& file);
std::string purge_key(const std::string& path, std::uint64_t audio);

/// The index of a folder's list. Shard N is that name, a slash and N.
std::string purges_name(const std::string& folder);

/// Purges the versions that began by `time`, so a file that the folder lists again is safe again. Errors are
/// those of the store.
core::Task<core::Result<void>> add_purges(listeners::Store& store, std::string folder,
                                          std::set<std::string> keys, core::WallTime time,
                                          core::Deadline deadline);
core::Task<core::Result<void>> purge_files(listeners::Store& store, const core::Clock& clock,
                                           std::string folder, std::vector<core::Digest> files);

/// What has been read of a folder's list. A value.
class Purges {
 public:
  static core::Task<core::Result<Purges>> read(listeners::Store& store, std::string folder,
                                               core::Deadline deadline);
  void merge_shard(const listeners::Document& shard);
  void merge_erased_files(const listeners::Document& document);
  /// From the index of the folder's file list. True if that may cover more.
  bool set_erased_paths(const listeners::Document& index);
  bool has(const std::string& key, core::WallTime since) const;
  bool covers(const rules::journal::Version& version) const;

 private:
  bool may_be_erased(std::string_view path) const;

  std::map<std::string, core::WallTime> keys_;
  std::map<core::Digest, core::WallTime> erased_;  ///< by older releases, from any folder
  /// The erased_path_hash() of each. None if the folder's node is too old to tell.
  std::optional<std::vector<std::string>> erased_paths_{std::in_place};
};

}  // namespace kadenza::services::folders
