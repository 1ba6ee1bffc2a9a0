// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/semaphore.hpp"
#include "services/file_lists/file_lists.hpp"
#include "services/file_lists/versions.hpp"
#include "services/folders/context.hpp"
#include "services/folders/registry.hpp"
#include "services/folders/scanning/scan_cache.hpp"
#include "services/folders/scanning/watcher.hpp"

/// The state of one library folder that lasts from scan to scan: its settings, the local scan cache, the
/// replicated file list and the queues of pending work. A Folder owns it, and the steps of a scan borrow it.
namespace kadenza::services::folders {

/// Counters of the running scan, or else of the last one.
struct ScanCounts {
  std::uint64_t files = 0, files_done = 0, bytes = 0, bytes_done = 0;  ///< of new and changed audio files
  std::uint64_t added = 0, existing = 0, updated = 0, moved = 0, deleted = 0, refused = 0, unsettled = 0;
  std::uint64_t released_bytes = 0, copies_kept = 0, suspect = 0, changed = 0;
};

/// The key of a song whose path now holds another song. It is not a valid path, but keeps the entry in the
/// file list so that a move can still find it and a prune can remove it.
inline std::string displaced_key(const std::string& path, const core::SongId& song) {
  return path + '\0' + song.text();
}
/// The key of an earlier version that `path` keeps (changes/originals.hpp). It counts as displaced too.
inline std::string original_key(std::string_view path, const core::SongId& hold) {
  return std::string(path).append(2, '\0') + hold.text();
}
inline bool is_original(std::string_view key) {
  return key.contains(std::string_view("\0\0", 2));
}
inline std::string_view path_of_key(std::string_view key) {
  return key.substr(0, key.find('\0'));
}
inline bool is_displaced(std::string_view key) {
  return key.find('\0') != std::string_view::npos;
}
/// Whether the entry is a reason to keep its file.
inline bool has_hold(std::string_view key) {
  return !is_displaced(key) || is_original(key);
}

inline std::unexpected<core::Error> incomplete_list() {
  return core::fail(core::Errc::kUnavailable,
                    core::message("folder_list_incomplete",
                                  "Too few nodes are online to read the whole file list. Try again later."));
}

inline core::Message invalid_owner(std::string_view name) {
  return core::message("folder_owner_invalid",
                       "“{}” is not an enabled uploader or admin. Choose one with “kadenza folder add "
                       "PATH --owner NAME”.",
                       name);
}

/// A folder's file list, which is read when it is first needed. On the context's strand.
class SharedFileList {
 public:
  SharedFileList(const Context& context, const std::string& id)
      : context_(context), list_(context.documents, id) {}

  file_lists::FileList* operator->() { return &list_; }
  /// False while nodes that may hold parts of the list are offline.
  bool is_complete() const { return complete_; }

  /// Loads the list unless it is fresh. It expires sooner after a start, because a node that was restored
  /// from a backup may still be receiving entries.
  core::Task<core::Result<void>> load();
  /// Has the next load() read it again.
  void invalidate() { fresh_until_ = {}; }
  core::Task<core::Result<void>> save();

  /// Like FileList::put() and erase(), but they timestamp the entry and keep the replaced one as a version.
  void put(const std::string& path, rules::ingest::KnownFile file, core::WallTime now);
  void erase(const std::string& path, core::WallTime now);
  const std::vector<file_lists::Version>& unsaved_versions() const { return versions_; }
  /// By KnownFile::reader, the nodes that took part in takeovers. Loaded if an entry is another node's.
  const std::map<std::uint64_t, std::string>& reader_names() const { return reader_names_; }

 private:
  core::Task<core::Result<void>> save_dependencies();
  void keep_version(const std::string& path, rules::ingest::KnownFile file, core::WallTime now);

  const Context& context_;
  file_lists::FileList list_;
  std::vector<file_lists::Version> versions_;  ///< not saved yet
  std::map<std::uint64_t, std::string> reader_names_;
  const core::Instant created_ = context_.clock.now();
  core::Instant fresh_until_{};
  core::Semaphore busy_{1};
  bool complete_ = false;
};

/// What the scans of one folder work on. On the context's strand, unless a member says otherwise.
struct FolderState {
  FolderState(const Context& shared, const FolderSettings& given)
      : context(shared),
        settings(given),
        cache(shared.directory / (given.id + ".db")),
        watcher(given.path),
        list(shared, given.id) {
    if (given.browsable) list->announce_changes();
  }

  std::string absolute(const std::string& path) const { return settings.path + '/' + path; }
  library::FolderFile file(const std::string& path) const { return {settings.path, path}; }

  const Context& context;
  const FolderSettings settings;
  ScanCache cache;
  Watcher watcher;
  SharedFileList list;
  ScanCounts counts;
  std::map<std::string, library::FileSong> unheld;  ///< by path: present files that may lack their holds
  std::uint64_t new_bytes = 0;                      ///< of all files that scans have given the backup to copy
  bool unwatched = false;                           ///< as in Walk
  bool restoring = false;                           ///< Restore::Phase::kWriting
  bool options_shared = false;                      ///< since this start
  bool listed = false;                              ///< among the folders of the cluster, since this start
  std::optional<core::Error> taken_over;            ///< as the list of folders last showed
  std::optional<std::uint64_t> left_out;            ///< as last saved since this start

  std::set<std::string> reread;  ///< paths that the next scan reads, whatever their stamps
  std::set<std::string> failed;  ///< referenced paths that could not be read, until a scan has covered them
  /// By path: suspect versions that the next scan takes as edits. One without a good copy stays flagged.
  std::map<std::string, rules::ingest::Damage> admitted;
  bool unconfirmed_suspects = false;  ///< it is not known whether all of them have a good copy
  std::set<std::string> postponed;    ///< paths that change too often, and wait for their next backup
  std::set<std::string> hurried;      ///< those whose owner does not want to wait
  std::map<std::string, core::SongId> changed_while_removed;  ///< the paths with KnownFile::applied
  std::map<std::string, std::uint64_t, std::less<>> ignored;  ///< as Walk::ignored, for the whole folder
  std::string disk;                                           ///< as in Walk
  /// The owner has had time to hear of the deletions before this. Later ones never get too old for an alarm.
  core::WallTime told_through = core::WallTime::max();
  std::atomic<bool> stopping = false;
};

}  // namespace kadenza::services::folders
