// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/scanning/file_status.hpp"

#include <cerrno>
#include <csignal>

#include <fcntl.h>

#include "core/unique_fd.hpp"

namespace kadenza::rules::scanning {

FileStatus FileStatus::of(const struct stat& status) {
  const auto nanoseconds = [](const timespec& time) {
    return static_cast<std::uint64_t>(time.tv_sec) * 1'000'000'000U +
           static_cast<std::uint64_t>(time.tv_nsec);
  };
  FileStatus file;
  if (S_ISREG(status.st_mode)) file.type = Type::kRegular;
  if (S_ISDIR(status.st_mode)) file.type = Type::kDirectory;
  file.stamp = {static_cast<std::uint64_t>(status.st_size), nanoseconds(status.st_mtim),
                nanoseconds(status.st_ctim)};
  file.device = status.st_dev;
  file.inode = status.st_ino;
  return file;
}

FileStatus file_status(const std::string& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return {.error = errno};
  return FileStatus::of(status);
}

std::optional<ingest::FileStamp> file_stamp(const std::string& path) {
  const FileStatus status = file_status(path);
  if (status.error != 0) return std::nullopt;
  return status.stamp;
}

std::optional<ingest::FileStamp> regular_file_stamp(const std::string& path) {
  const FileStatus status = file_status(path);
  if (!status.is_regular()) return std::nullopt;
  return status.stamp;
}

std::optional<bool> has_writer(const std::string& path) {
  // The kernel refuses a read lease while the file is open for writing. A writer that arrives before the
  // file is closed again sends a signal, so choose one that is ignored.
  const core::UniqueFd file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
  if (!file || ::fcntl(file.get(), F_SETSIG, SIGURG) != 0) return std::nullopt;
  if (::fcntl(file.get(), F_SETLEASE, F_RDLCK) == 0) return false;
  return errno == EAGAIN ? std::optional(true) : std::nullopt;
}

}  // namespace kadenza::rules::scanning
