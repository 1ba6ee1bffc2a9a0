// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/error.hpp"
#include "interface/upload/folder_scan.hpp"

namespace kadenza::interface {

/// Compares successive scans to decide what to upload and report. File times are only compared with each
/// other, because a file server's clock may be wrong. No I/O; one thread.
class ChangeTracker {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit ChangeTracker(std::chrono::seconds settle) : settle_(settle) {}

  /// Takes a whole scan. Returns the files that are not finished and were unchanged for the settle time.
  std::vector<UploadFile> due(std::vector<UploadFile> files, Time now);
  /// The file is not due again until it changes, except to retry a read error or a server error.
  void finish(const std::string& path, const core::Error* refusal, Time now);
  /// Makes a finished file due again.
  void reopen(const std::string& path);
  bool is_finished(const std::string& path) const;
  /// Files of the last scan that were not finished then.
  std::size_t pending() const { return pending_; }

  /// Drops what the previous scan also excluded. Other files are counted in the first scan only.
  Exclusions unreported(Exclusions excluded);

 private:
  struct Entry {
    FileStamp stamp;
    Time due, seen;
    std::uint8_t attempts = 0;
    bool finished = false;
  };

  std::chrono::seconds settle_;
  std::unordered_map<std::string, Entry> entries_;
  std::size_t pending_ = 0;
  std::set<std::string> reported_;
  bool first_scan_ = true;
};

}  // namespace kadenza::interface
