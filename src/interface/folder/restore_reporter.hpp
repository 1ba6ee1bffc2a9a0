// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>

#include "interface/folder/restore_command.hpp"

namespace kadenza::interface {

/// Tells the node which files a restore has written, in batches. The node shows the progress, counts the
/// files as its copies and frees those that it stores. Errors are ignored, since the scan after the restore
/// finds the files anyway. Blocking; thread-safe.
class RestoreReporter {
 public:
  /// `bytes`: of the files to write. `options` must outlive the reporter.
  RestoreReporter(const RestoreOptions& options, std::uint64_t bytes) : options_(options), total_(bytes) {}

  /// The space that a restore of so many bytes may take before the node frees its copies.
  static std::uint64_t batch_bytes(std::uint64_t total);

  /// An EntryDone. It blocks the writers while the node works, so that they cannot fill the disk.
  void add(const boost::json::value& entry, bool written);
  void flush();

 private:
  using Clock = std::chrono::steady_clock;
  struct Batch {
    boost::json::array paths;
    std::size_t path_bytes = 0;
    std::uint64_t file_bytes = 0;
    bool has_spare_copies = false;
    Clock::time_point began = Clock::now();
  };

  void send();

  const RestoreOptions& options_;
  const std::uint64_t total_;
  std::mutex mutex_;  // guards all below
  Batch batch_;
  std::uint64_t written_ = 0;
  Clock::time_point writing_since_ = Clock::now();
};

}  // namespace kadenza::interface
