// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/catch_up/catch_up_file.hpp"

#include <fstream>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include "core/replace_file.hpp"

namespace kadenza::distributed {
namespace {

/// The inode number stands in on file systems without birth times.
std::string birth_of(const std::filesystem::path& file) {
  struct statx status {};
  if (::statx(AT_FDCWD, file.c_str(), 0, STATX_BTIME | STATX_INO, &status) != 0) return "unknown";
  if ((status.stx_mask & STATX_BTIME) == 0) return fmt::format("inode {}", status.stx_ino);
  return fmt::format("{}.{:09}", status.stx_btime.tv_sec, status.stx_btime.tv_nsec);
}

/// For a file that is written once. Archivers restore its modification time.
bool was_extracted(const std::filesystem::path& file) {
  struct statx status {};
  return ::statx(AT_FDCWD, file.c_str(), 0, STATX_BTIME | STATX_MTIME, &status) == 0 &&
         (status.stx_mask & STATX_BTIME) != 0 && status.stx_btime.tv_sec > status.stx_mtime.tv_sec;
}

}  // namespace

CatchUpFile::CatchUpFile(const std::filesystem::path& data, std::string membership)
    : file_(data / "caught-up"), membership_(std::move(membership)), birth_(birth_of(data / "library.db")) {}

CatchUpRecord CatchUpFile::load() const {
  std::ifstream in(file_);
  std::string membership, birth;
  CatchUpRecord record;
  std::getline(in, membership);
  std::getline(in, birth);
  in >> record.rows >> record.all_documents >> record.restored;
  if (!in || membership != membership_) return {};
  return birth == birth_ ? record : CatchUpRecord{.restored = true};
}

core::Result<void> CatchUpFile::adopt_upgraded() const {
  std::error_code unknown;
  if (exists(file_, unknown) || was_extracted(file_.parent_path() / "node.key")) return {};
  return save({.rows = true});
}

core::Result<void> CatchUpFile::save(const CatchUpRecord& record) const {
  const auto text = fmt::format("{}\n{}\n{:d} {:d} {:d}\n", membership_, birth_, record.rows,
                                record.all_documents, record.restored);
  return core::replace_file(file_, text, 0600);
}

}  // namespace kadenza::distributed
