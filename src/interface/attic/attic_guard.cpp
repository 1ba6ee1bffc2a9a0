// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/attic/attic_guard.hpp"

#include <cerrno>
#include <system_error>

#include <fcntl.h>
#include <sys/file.h>

#include "core/unique_fd.hpp"
#include "interface/console.hpp"
#include "interface/folder/restore_target.hpp"
#include "interface/i18n.hpp"
#include "rules/journal/attic_space.hpp"
#include "rules/journal/journal.hpp"

namespace kadenza::interface {
namespace {

bool is_locked_by_node(const std::filesystem::path& audio) {
  const core::UniqueFd lock(::open((audio / "lock").c_str(), O_RDONLY | O_CLOEXEC));
  if (!lock) return errno != ENOENT;
  return ::flock(lock.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

bool has_attic_files(const std::filesystem::path& audio) {
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(audio / rules::journal::kAtticDirectory, error);
  for (; !error && entry != std::filesystem::recursive_directory_iterator(); entry.increment(error)) {
    if (entry.depth() > 0) return true;
  }
  return false;
}

}  // namespace

core::Result<void> check_attic_is_spared(const std::filesystem::path& audio,
                                         const std::filesystem::path& target, std::uint64_t bytes) {
  std::error_code error;
  const auto space = std::filesystem::space(target, error);
  if (error || bytes == 0 || !share_a_disk(audio, target)) return {};
  const auto needed = bytes + rules::journal::attic_spare_bytes(space.capacity);
  if (needed <= space.available || !has_attic_files(audio) || !is_locked_by_node(audio)) return {};
  return core::fail(
      core::Errc::kNoSpace,
      trf("Nothing was restored: less than a tenth of the disk at {} would be free, so the running node "
          "would delete files from its attic, which may be last copies. Choose another disk with --to, free "
          "{} on this one, or stop the node and use “kadenza rescue”.",
          printable(target.string()), format_bytes(static_cast<double>(needed - space.available))));
}

}  // namespace kadenza::interface
