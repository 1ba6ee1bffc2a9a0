// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/semaphore.hpp"
#include "services/file_lists/file_lists.hpp"
#include "services/folders/context.hpp"
#include "services/folders/registry.hpp"
#include "services/folders/scan_cache.hpp"
#include "services/folders/watcher.hpp"

namespace kadenza::services::folders {

/// Of the running or last scan.
struct ScanCounts {
  std::uint64_t files = 0, files_done = 0, bytes = 0, bytes_done = 0;  ///< of new and changed audio files
  std::uint64_t added = 0, existing = 0, updated = 0, moved = 0, deleted = 0, refused = 0, unsettled = 0;
  std::uint64_t released_bytes = 0;
};

/// The file list keeps a song that another one has displaced from its path under a key that is no path, so
/// that a move can still find it and prune can remove it.
inline std::string displaced_key(const std::string& path, const core::SongId& song) {
  return path + '\0' + song.text();
}
inline bool is_displaced(std::string_view key) {
  return key.find('\0') != std::string_view::npos;
}

inline std::unexpected<core::Error> incomplete_list() {
  return core::fail(core::Errc::kUnavailable,
                    core::message("folder_list_incomplete",
                                  "Too few nodes are online to read the whole file list. Try again later."));
}

/// A folder's file list, which is read when it is first needed. On the context's strand.
class SharedFileList {
 public:
  SharedFileList(const Context& context, const std::string& id)
      : context_(context), list_(context.documents, id) {}

  file_lists::FileList* operator->() { return &list_; }
  /// False while nodes that may hold parts of the list are offline.
  bool is_complete() const { return complete_; }

  core::Task<core::Result<void>> load() {
    if (complete_) co_return core::Result<void>();
    KADENZA_CO_TRY(const auto turn, co_await busy_.acquire(std::chrono::hours(1)));
    if (complete_) co_return core::Result<void>();
    KADENZA_CO_TRY(complete_, co_await list_.load(context_.deadline()));
    co_return core::Result<void>();
  }

  core::Task<core::Result<void>> save() {
    KADENZA_CO_TRY(const auto turn, co_await busy_.acquire(std::chrono::hours(1)));
    if (list_.unsaved() == 0) co_return core::Result<void>();
    co_return co_await list_.save(context_.deadline());
  }

  /// What the online nodes have of the list, as a restore last found it.
  struct Survey {
    std::set<core::SongId> unreadable_songs;
    std::map<core::Digest, core::SongId> files;  ///< as Backup::File::readable_as
    core::Instant valid_until{};
  };
  Survey& survey() { return survey_; }

 private:
  const Context& context_;
  file_lists::FileList list_;
  core::Semaphore busy_{1};
  bool complete_ = false;
  Survey survey_;
};

/// What the scans of one folder work on. On the context's strand, unless a member says otherwise.
struct FolderState {
  FolderState(const Context& shared, const FolderSettings& given)
      : context(shared),
        settings(given),
        cache(shared.directory / (given.id + ".db")),
        watcher(given.path),
        list(shared, given.id) {}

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
  bool listed = false;                              ///< among the folders of the cluster, since this start
  std::optional<core::Error> taken_over;            ///< as the list of folders last showed
  std::atomic<bool> stopping = false;
};

}  // namespace kadenza::services::folders
