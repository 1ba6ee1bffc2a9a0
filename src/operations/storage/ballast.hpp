// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <stop_token>
#include <thread>

namespace kadenza::operations {

/// A file that holds space in the data folder, for when another program fills its disk. The running node then
/// gives up half of it. The other half is for the next start, since that program may take the first.
class Ballast {
 public:
  /// Before a start opens the database: if the disk is full, deletes the ballast and the caches. Blocking.
  static void make_room(const std::filesystem::path& data);

  /// Starts a thread that maintains the file until this object is destroyed.
  explicit Ballast(std::filesystem::path data);

 private:
  void run(const std::stop_token& stop) const;
  void adjust() const;

  const std::filesystem::path data_;
  std::jthread thread_;
};

}  // namespace kadenza::operations
