// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/storage/folder_access.hpp"

#include <cerrno>
#include <string>
#include <system_error>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/container.hpp"
#include "core/file_system.hpp"
#include "core/log.hpp"
#include "core/shell_word.hpp"
#include "core/unique_fd.hpp"
#include "distributed/enrolment/enrolment.hpp"
#include "operations/joining/pending.hpp"

namespace kadenza::operations {
namespace {

std::vector<std::filesystem::path> secret_files_in(const std::filesystem::path& folder) {
  const distributed::enrolment::IdentityFiles files(folder);
  return {files.node_key,  files.membership,      files.keys,
          files.authority, files.invitations,     files.web_authority,
          files.web_key,   files.web_certificate, folder / PendingJoin::kFile};
}

bool is_denied(const std::filesystem::path& path, int mode) {
  return ::faccessat(AT_FDCWD, path.c_str(), mode, AT_EACCESS) != 0 && errno == EACCES;
}

/// `denied` is `folder`, a file in it, or the folder in which it would be created.
std::unexpected<core::Error> access_error(const std::filesystem::path& denied,
                                          const std::filesystem::path& folder) {
  struct stat status {};
  ::stat(denied.c_str(), &status);
  const std::string self = fmt::format("{}:{}", ::geteuid(), ::getegid());
  const auto cause = core::message("folder_access_denied",
                                   "The node runs as the user {} and cannot use {} (owner {}, mode {}).",
                                   self, denied.string(), fmt::format("{}:{}", status.st_uid, status.st_gid),
                                   fmt::format("{:o}", status.st_mode & 0777U));
  if (core::is_in_container()) {
    return core::fail(
        core::Errc::kForbidden,
        core::message("volume_needs_owner",
                      "{} On the host, run “sudo chown -R {}” on the mounted folder. For the "
                      "compose file's data volume, run “docker run --rm -u 0 -v kadenza_data:/v "
                      "--entrypoint chown kadenza -R {} /v”.",
                      cause, self, self));
  }
  if (denied.native().size() < folder.native().size()) {
    return core::fail(core::Errc::kForbidden,
                      core::message("data_folder_parent_denied",
                                    "{} Give the user access to it, or choose another folder.", cause));
  }
  const std::string word = core::shell_word(folder.string());
  return core::fail(core::Errc::kForbidden,
                    core::message("data_folder_denied", "{} Run “sudo chown -R {} {} && chmod -R u+rwX {}”.",
                                  cause, self, word, word));
}

}  // namespace

core::Result<void> check_folder_access(const std::filesystem::path& folder) {
  std::error_code unknown;
  const auto whole = std::filesystem::absolute(folder, unknown);
  auto nearest = whole;
  while (!std::filesystem::exists(nearest, unknown) && nearest.has_relative_path())
    nearest = nearest.parent_path();
  if (nearest != whole) {
    if (is_denied(nearest, W_OK | X_OK)) return access_error(nearest, whole);
    return {};
  }
  if (is_denied(whole, R_OK | W_OK | X_OK)) return access_error(whole, whole);
  if (is_denied(whole / "library.db", R_OK | W_OK)) return access_error(whole / "library.db", whole);
  for (const auto& file : secret_files_in(whole)) {
    if (is_denied(file, R_OK)) return access_error(file, whole);
  }
  return {};
}

core::Result<void> protect_secret_files(const std::filesystem::path& folder) {
  // There, reading the first secret explains that no command helps.
  if (core::file_system_of(folder).lacks_permissions()) return {};
  std::vector<std::string> restricted;
  std::vector<std::string> exposed;
  for (const auto& file : secret_files_in(folder)) {
    struct stat status {};
    if (::stat(file.c_str(), &status) != 0 || (status.st_mode & (S_IRWXG | S_IRWXO)) == 0) continue;
    if ((status.st_mode & S_IRWXO) == 0 && ::chmod(file.c_str(), status.st_mode & S_IRWXU) == 0) {
      restricted.push_back(file.filename().string());
    } else {
      exposed.push_back(core::shell_word(file.string()));
    }
  }
  if (!restricted.empty())
    core::log::warn("removed the group's access to files with secrets: {}", fmt::join(restricted, ", "));
  if (exposed.empty()) return {};
  return core::fail(
      core::Errc::kForbidden,
      core::message(
          "secret_files_exposed",
          "Other users can read files that contain secrets. Restrict their permissions: chmod 600 {}",
          fmt::format("{}", fmt::join(exposed, " "))));
}

core::Result<void> check_shared_mappings(const std::filesystem::path& folder) {
  const auto disk = core::file_system_of(folder);
  if (!disk.type.starts_with("fuse") && disk.reports_all_changes()) return {};
  const auto probe = folder / "mapping-probe";
  core::UniqueFd file(::open(probe.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (!file) return {};  // the database reports a full or read-only disk
  void* mapping = ::mmap(nullptr, 1, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
  const bool works = mapping != MAP_FAILED;
  if (works) ::munmap(mapping, 1);
  file.reset();
  ::unlink(probe.c_str());
  if (works) return {};
  return core::fail(core::Errc::kInvalidArgument,
                    core::message("file_system_lacks_mmap",
                                  "{} is on a file system ({}) without shared memory mappings, which the "
                                  "database needs. Put the data folder directly on a disk, such as one of "
                                  "the pool's; the music can stay here with --audio.",
                                  folder.string(), disk.type));
}

}  // namespace kadenza::operations
