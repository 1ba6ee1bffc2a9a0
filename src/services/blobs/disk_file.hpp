// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <type_traits>
#include <utility>

#include "core/unique_fd.hpp"
#include "services/blobs/disk.hpp"

namespace kadenza::services::blobs {

/// A file that is open for reading. Copies share it, and the last one closes it. Thread-safe.
class DiskFile {
 public:
  /// For a file that is not on a monitored Disk: run() calls its work directly.
  explicit DiskFile(std::shared_ptr<const core::UniqueFd> file) : file_(std::move(file)) {}
  DiskFile(std::shared_ptr<Disk> disk, core::UniqueFd file)
      : disk_(std::move(disk)), file_(disk_->share(std::make_unique<core::UniqueFd>(std::move(file)))) {}

  /// Returns the descriptor, to pass to another process. Use it directly only if may_hang() is false.
  int get() const noexcept { return file_->get(); }
  bool may_hang() const noexcept { return disk_ && disk_->is_separate(); }

  /// Calls `work` with the descriptor, as Disk::run() does.
  template <class Work>
  std::invoke_result_t<const Work&, int> run(Work work) const {
    if (!disk_) return work(get());
    return disk_->run(Disk::Access::kRead,
                      [file = file_, owned = std::move(work)] { return owned(file->get()); });
  }

 private:
  std::shared_ptr<Disk> disk_;
  std::shared_ptr<const core::UniqueFd> file_;
};

}  // namespace kadenza::services::blobs
