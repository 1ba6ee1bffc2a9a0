// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <sys/stat.h>

#include "rules/ingest/known_files.hpp"

/// File metadata for change detection. Uploads and library folders both treat a file as unchanged while its
/// stamp equals the cached one, and both wait for its writer before they read it. Functions that take a path
/// follow links, block, and may be called from any thread.
namespace kadenza::rules::scanning {

/// The result of stat(). For a link, it describes the target.
struct FileStatus {
  enum class Type : std::uint8_t { kOther, kRegular, kDirectory };

  int error = 0;  ///< an errno value; if set, the type is kOther
  Type type = Type::kOther;
  ingest::FileStamp stamp = {};
  dev_t device = 0;
  ino_t inode = 0;

  static FileStatus of(const struct stat& status);
  bool is_regular() const { return type == Type::kRegular; }
  bool is_directory() const { return type == Type::kDirectory; }
};

FileStatus file_status(const std::string& path);
/// None if the path is not accessible.
std::optional<ingest::FileStamp> file_stamp(const std::string& path);
/// None unless the path leads to a regular file.
std::optional<ingest::FileStamp> regular_file_stamp(const std::string& path);

/// Whether a process on this machine has the file open for writing. None if unknown, as for another user's
/// file without CAP_LEASE. Do not trust it on NFS or SMB, which may report a writer where there is none.
std::optional<bool> has_writer(const std::string& path);

}  // namespace kadenza::rules::scanning
