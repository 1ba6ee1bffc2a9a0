// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>

#include "core/clock.hpp"
#include "core/task.hpp"
#include "sim/library_world.hpp"
#include "sim/random.hpp"

namespace kadenza::sim {

/// What goes wrong in a cluster, and what its owners do: as often as the options say, at moments and to hosts
/// that the seed chooses. Lives as long as the world runs.
class LibraryFaults {
 public:
  explicit LibraryFaults(LibraryWorld& world);

  /// Until then. What has begun may last longer: see end().
  void begin(core::Instant until);
  /// Everything works again, and everybody but the absent hosts is back with the right time.
  void end();
  /// After end(). Runs the world while months pass, at the cost of a minute.
  void let_months_pass();
  /// The absent hosts start one by one, the last of them by then.
  void bring_back_absent(core::Instant until);

 private:
  void now_and_then(double per_minute, std::function<core::Task<void>()> fault);
  core::Task<void> repeat(double per_minute, std::function<core::Task<void>()> fault);
  core::Task<void> wait_for_a_commit(const LibraryHost& host);
  core::Task<void> crash();
  core::Task<void> lose_disk();
  core::Task<void> rot();
  core::Task<void> stall();
  core::Task<void> partition();
  core::Task<void> slow_down();
  core::Task<void> jump_clock();
  core::Task<void> go_away(LibraryHost& host);
  core::Task<void> return_at(LibraryHost& host, core::Instant when);
  core::Task<void> depart(bool cancelled);
  core::Task<void> change_replication();
  core::Task<void> join_late(std::size_t host);
  core::Task<void> rest(std::int64_t seconds_min, std::int64_t seconds_max);
  LibraryHost* some_host();
  void come_back(LibraryHost& host);

  LibraryWorld& world_;
  Random random_;
  core::Instant until_{};
  core::Instant last_lost_disk_{};
  bool over_ = false;
};

}  // namespace kadenza::sim
