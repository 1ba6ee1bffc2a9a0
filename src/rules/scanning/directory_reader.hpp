// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <dirent.h>

#include "rules/scanning/file_status.hpp"

namespace kadenza::rules::scanning {

struct DirectoryEntry {
  std::string name;
  /// As the listing gives it: kOther also for links, and on file systems that list no types.
  FileStatus::Type type = FileStatus::Type::kOther;
};

struct EntryStatus {
  FileStatus target;
  bool is_link = false;

  /// The entry was removed after it was listed. A broken link has not vanished: its disk may be offline.
  bool has_vanished() const;
};

/// Reads one directory for an upload or a library folder. It reports every entry and every error, and the
/// caller decides about hidden names, ignore rules and which links to enter. Check error() after the last
/// entry, so that an unreadable directory is not mistaken for an empty one. Blocking; one thread.
class DirectoryReader {
 public:
  /// Opens the directory, following links.
  explicit DirectoryReader(const std::string& path);

  /// The errno value with which opening or listing failed, or 0.
  int error() const { return error_; }
  /// The status of the directory itself, if it could be opened.
  const FileStatus& status() const { return status_; }

  /// The next entry in the file system's order, without "." and "..". None at the end or after an error.
  std::optional<DirectoryEntry> next();
  /// Looks up an entry that next() returned. One listed as a directory gets only its type, without a system
  /// call, because it may be a mount point that hangs.
  EntryStatus status_of(const DirectoryEntry& entry) const;

 private:
  struct Close {
    void operator()(DIR* stream) const { ::closedir(stream); }
  };

  std::unique_ptr<DIR, Close> stream_;
  FileStatus status_;
  int error_ = 0;
};

}  // namespace kadenza::rules::scanning
