// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/health.hpp"
#include "services/folders/folder_state.hpp"
#include "services/folders/status/coverage.hpp"
#include "services/folders/status/folder_events.hpp"
#include "services/folders/vanished/deletions.hpp"

namespace kadenza::services::folders {

/// The backup status of one folder: how many files a restore could recover now, and what is left to copy.
struct FolderCoverage {
  struct Count {
    std::uint64_t files = 0, bytes = 0;
  };
  struct File {
    std::string path;
    std::uint64_t size = 0;
    FileCoverage state;
    std::optional<core::SongId> song;
    bool suspect = false, changed = false, corrupt = false, deleted = false, replaced = false;
  };
  /// A number of files, and up to kNamedMax of them.
  struct Named {
    std::uint64_t count = 0;
    std::vector<File> files;
  };
  /// The versions in the trash that a retag has replaced.
  struct OldTags {
    std::uint64_t bytes = 0;
    std::uint64_t expendable_bytes = 0;  ///< of those whose retag is backed up
    std::uint64_t later_bytes = 0;       ///< of those that the owner's consent is too old to cover
    bool dropping = false;               ///< the owner has given up the others
  };
  static constexpr std::size_t kNamedMax = 20;

  /// On the other nodes that are online.
  std::uint64_t free_bytes() const;
  /// Whether those have space for what is left, if they gain some bytes at once, and some in all.
  bool fits(std::uint64_t freed_now = 0, std::uint64_t freed_in_all = 0) const;

  std::array<Count, kCoverageNames.size()> counts{};
  Named suspect, gaps;         ///< gaps are unreadable or too large
  Named changed;               ///< the paths with originals
  Named corrupt;               ///< damaged since before their first scan
  Named deleted;               ///< and not pruned
  std::uint64_t replaced = 0;  ///< those of them that KnownFile::is_replaced()
  Vanished vanished;
  Prunable prunable;        ///< only while the backup lacks space
  Named altered, stripped;  ///< the present ones among `changed`: with other audio, and without their tags
  Named ignored;  ///< the paths with audio that ignore files leave out; `count` is that of the audio files
  std::string
      same_disk;  ///< a node that stores this folder's files on the folder's disk, if no other has them all
  FolderEvents events;
  core::WallTime last_change{};         ///< the latest listed_at() of all entries
  std::uint64_t original_bytes = 0;     ///< of the originals that have a copy
  std::uint64_t images_left_out = 0;    ///< files that may be disc images
  std::vector<core::NodeHealth> nodes;  ///< the other storing nodes; `songs` counts this folder's files
  OldTags old_tags;
  bool backup_possible = false;
  bool list_backed_up = false;  ///< another node has the whole file list
  bool lacks_holds = false;     ///< or the folder is not listed, as after another node has forgotten it
  std::uint64_t files_left = 0, bytes_left = 0, largest_left = 0;  ///< to copy to another node
  std::uint64_t retried = 0, postponed = 0;                        ///< files that a later scan will list
  std::uint64_t bytes_needed = 0;                                  ///< for one whole backup
  std::uint64_t copied_bytes = 0;  ///< of the backed-up files, without duplicates
  std::uint64_t bytes_per_second = 0, duplicate_bytes = 0;
  core::Duration unchanged_for{};  ///< how long the same work has been left
  std::vector<File> files;         ///< sorted by path, if asked for
};

/// Counts what is backed up of one folder. A file is backed up when other nodes have said that they have its
/// bytes, its hold, and the documents through which a restore finds it: its shard of the file list, the
/// list's index and the list of folders. On the context's strand; calls may overlap. `folder` outlives it.
class CoverageCounter {
 public:
  explicit CoverageCounter(FolderState& folder) : folder_(folder) {}

  /// Asks every node, and sends the documents that no other node has. Fails if this node cannot read its own
  /// data.
  core::Task<core::Result<FolderCoverage>> count(bool with_files, bool scanning);

  struct Listing;

 private:
  core::Task<core::Result<std::shared_ptr<const Listing>>> read_list(bool with_files);
  void note_progress(FolderCoverage& coverage, std::uint64_t added);

  FolderState& folder_;
  /// A compact copy, used while no scan has loaded the full list. It takes a fifth of the memory.
  std::shared_ptr<const Listing> unloaded_;
  BackupRate rate_;
  std::optional<std::array<std::uint64_t, 5>> work_left_;
  core::Instant work_changed_{};
};

}  // namespace kadenza::services::folders
