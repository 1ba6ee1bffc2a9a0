// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/file_system.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <fstream>
#include <iterator>
#include <sstream>
#include <system_error>

namespace kadenza::core {
namespace {

/// The kernel writes spaces and backslashes in a mount point as three octal digits.
std::string unescaped_mount_point(std::string_view text) {
  std::string path;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '\\' || at + 3 >= text.size()) {
      path += text[at];
      continue;
    }
    path += static_cast<char>((text[at + 1] - '0') * 64 + (text[at + 2] - '0') * 8 + (text[at + 3] - '0'));
    at += 3;
  }
  return path;
}

}  // namespace

bool FileSystem::is_remote() const {
  constexpr auto kTypes = std::to_array<std::string_view>(
      {"nfs", "nfs4", "cifs", "smb3", "9p", "ceph", "fuse.sshfs", "fuse.rclone", "fuse.glusterfs"});
  return std::ranges::contains(kTypes, type);
}

bool FileSystem::reports_all_changes() const {
  // A fuseblk driver has its disk to itself.
  return !is_remote() && type != "fuse" && !type.starts_with("fuse.") && type != "virtiofs" &&
         type != "vboxsf";
}

bool FileSystem::lacks_permissions() const {
  // fuseblk is exFAT or NTFS through FUSE.
  constexpr auto kTypes =
      std::to_array<std::string_view>({"vfat", "msdos", "exfat", "ntfs", "fuseblk", "cifs", "smb3"});
  return std::ranges::contains(kTypes, type);
}

FileSystem find_file_system(std::string_view mounts, const std::filesystem::path& path) {
  FileSystem found;
  std::size_t longest = 0;
  std::istringstream lines{std::string(mounts)};
  for (std::string device, point, type, rest;
       lines >> device >> point >> type && std::getline(lines, rest);) {
    const std::filesystem::path mounted = unescaped_mount_point(point);
    const bool holds = std::ranges::mismatch(mounted, path).in1 == mounted.end();
    if (!holds || mounted.native().size() < longest) continue;  // of equal ones, the last is on top
    longest = mounted.native().size();
    found.type = type;
  }
  return found;
}

FileSystem file_system_of(const std::filesystem::path& path) {
  std::error_code unknown;
  const auto real = std::filesystem::weakly_canonical(std::filesystem::absolute(path, unknown), unknown);
  std::ifstream file("/proc/self/mounts");
  return find_file_system(std::string(std::istreambuf_iterator<char>(file), {}), real);
}

}  // namespace kadenza::core
