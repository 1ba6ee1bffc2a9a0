// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/blobs/sidecar_folder.hpp"

#include <cerrno>
#include <cstdio>

#include <fcntl.h>
#include <sys/stat.h>

#include "core/sha256.hpp"
#include "core/unique_fd.hpp"
#include "services/blobs/blob_store.hpp"
#include "services/blobs/posix_error.hpp"

namespace kadenza::services::blobs {
namespace {

constexpr const char* kSidecarExtension = ".pb";
constexpr std::string_view kSidecarMagic = "KDZS1";
constexpr std::size_t kSidecarHeaderBytes = kSidecarMagic.size() + core::Digest::kBytes;
constexpr off_t kSidecarBytesMax = 64 << 20;

/// Covers the name too, so that a file cannot pass for another one.
std::string sidecar_header(const std::string& name, std::string_view payload) {
  const auto hash = core::Sha256().update(name).update(payload).finish();
  return std::string(kSidecarMagic).append(hash.bytes.begin(), hash.bytes.end());
}

core::Result<void> write_new_file(const std::filesystem::path& path, std::string_view content) {
  const core::UniqueFd file(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (!file) return posix_failure(errno, "create a sidecar file");
  while (!content.empty()) {
    const auto written = ::write(file.get(), content.data(), content.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return posix_failure(errno, "write a sidecar file");
    content.remove_prefix(static_cast<std::size_t>(written));
  }
  return {};
}

}  // namespace

std::filesystem::path SidecarFolder::path_of(const std::string& name) const {
  return folder_ / name.substr(0, 1) / (name + kSidecarExtension);
}

core::Result<void> SidecarFolder::write(const std::string& name, std::string_view payload) const {
  if (disk_) {
    return disk_->run(Disk::Access::kWrite,
                      [direct = SidecarFolder(folder_), name, owned = std::string(payload)] {
                        return direct.write(name, owned);
                      });
  }
  const auto path = path_of(name);
  const auto temporary = std::filesystem::path(path).replace_extension(".new");
  const auto content = sidecar_header(name, payload).append(payload);
  auto done = write_new_file(temporary, content);
  if (!done) {  // it may be the first in its folder
    for (const auto& folder : {folder_, path.parent_path()}) {
      if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST)
        return posix_failure(errno, "create a sidecar folder");
    }
    done = write_new_file(temporary, content);
  }
  if (done && ::rename(temporary.c_str(), path.c_str()) != 0)
    done = posix_failure(errno, "replace a sidecar file");
  if (!done) ::unlink(temporary.c_str());
  return done;
}

std::optional<std::string> SidecarFolder::read(const std::string& name) const {
  if (disk_) {
    auto work = [direct = SidecarFolder(folder_), name]() -> core::Result<std::optional<std::string>> {
      return direct.read(name);
    };
    return disk_->run(Disk::Access::kRead, std::move(work)).value_or(std::nullopt);
  }
  const core::UniqueFd file(::open(path_of(name).c_str(), O_RDONLY | O_CLOEXEC));
  struct stat status {};
  if (!file || ::fstat(file.get(), &status) != 0 || status.st_size > kSidecarBytesMax) return std::nullopt;
  std::string content(static_cast<std::size_t>(status.st_size), '\0');
  if (content.size() < kSidecarHeaderBytes ||
      !read_at(file.get(), 0, {reinterpret_cast<std::uint8_t*>(content.data()), content.size()}))
    return std::nullopt;
  auto payload = content.substr(kSidecarHeaderBytes);
  if (!content.starts_with(sidecar_header(name, payload))) return std::nullopt;
  return payload;
}

core::Result<void> SidecarFolder::remove(const std::string& name) const {
  if (disk_)
    return disk_->run(Disk::Access::kWrite,
                      [direct = SidecarFolder(folder_), name] { return direct.remove(name); });
  const auto path = path_of(name);
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return posix_failure(errno, "remove a sidecar file");
  return {};
}

core::Result<std::vector<std::string>> SidecarFolder::names() const {
  if (disk_)
    return disk_->run(Disk::Access::kRead, [direct = SidecarFolder(folder_)] { return direct.names(); });
  std::vector<std::string> found;
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(folder_, error);
  if (error == std::errc::no_such_file_or_directory) return found;
  for (; !error && entry != std::filesystem::recursive_directory_iterator(); entry.increment(error)) {
    if (entry->path().extension() == kSidecarExtension) found.push_back(entry->path().stem().string());
  }
  if (error) return posix_failure(error.value(), "list " + folder_.string());
  return found;
}

}  // namespace kadenza::services::blobs
