// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/scanning/directory_reader.hpp"

#include <cerrno>
#include <string_view>

#include <fcntl.h>
#include <sys/stat.h>

namespace kadenza::rules::scanning {

bool EntryStatus::has_vanished() const {
  return !is_link && target.error == ENOENT;
}

DirectoryReader::DirectoryReader(const std::string& path) : stream_(::opendir(path.c_str())) {
  struct stat own {};
  if (stream_ && ::fstat(::dirfd(stream_.get()), &own) == 0) {
    status_ = FileStatus::of(own);
  } else {
    error_ = errno;
  }
}

std::optional<DirectoryEntry> DirectoryReader::next() {
  while (error_ == 0) {
    errno = 0;  // readdir() returns null both at the end and on an error
    const dirent* listed = ::readdir(stream_.get());
    if (listed == nullptr) {
      error_ = errno;
      break;
    }
    const std::string_view name = listed->d_name;
    if (name == "." || name == "..") continue;
    DirectoryEntry entry{std::string(name)};
    if (listed->d_type == DT_REG) entry.type = FileStatus::Type::kRegular;
    if (listed->d_type == DT_DIR) entry.type = FileStatus::Type::kDirectory;
    return entry;
  }
  return std::nullopt;
}

EntryStatus DirectoryReader::status_of(const DirectoryEntry& entry) const {
  if (entry.type == FileStatus::Type::kDirectory) return {.target = {.type = entry.type}};
  const int directory = ::dirfd(stream_.get());
  struct stat found {};
  if (::fstatat(directory, entry.name.c_str(), &found, AT_SYMLINK_NOFOLLOW) != 0)
    return {.target = {.error = errno}};
  const bool is_link = S_ISLNK(found.st_mode);
  if (is_link && ::fstatat(directory, entry.name.c_str(), &found, 0) != 0)
    return {.target = {.error = errno}, .is_link = true};
  return {.target = FileStatus::of(found), .is_link = is_link};
}

}  // namespace kadenza::rules::scanning
