// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

/// Identifies the file system under a path, so that callers can allow for network mounts and for file systems
/// without permissions or change notifications. Nothing here fails: an unknown type is empty.
namespace kadenza::core {

struct FileSystem {
  std::string type;  ///< as the kernel names it, such as "ext4"; empty: unknown

  bool is_remote() const;            ///< SQLite's write-ahead log is unsafe there
  bool lacks_permissions() const;    ///< chmod has no effect there
  bool reports_all_changes() const;  ///< to inotify; false where files can change behind the kernel's back
};

/// The file system that holds the absolute `path`, by the text of /proc/self/mounts. Pure.
FileSystem find_file_system(std::string_view mounts, const std::filesystem::path& path);
/// The same for any path on this machine. Blocking.
FileSystem file_system_of(const std::filesystem::path& path);

}  // namespace kadenza::core
