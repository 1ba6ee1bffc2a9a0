// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>

#include <sys/types.h>

#include "core/unique_fd.hpp"
#include "services/media/job_socket.hpp"
#include "services/media/worker/sandbox.hpp"

namespace kadenza::services::media {

/// The parent of the workers: keeps some forked and waiting (one at least, all when it is quiet), hands each
/// jobs of one uploader, ends those that take too long or whose caller has gone, and tells the caller when
/// one died of its first file. It never touches a file's content itself. One thread; ends with the node.
class Supervisor {
 public:
  struct Options {
    std::size_t idle_workers = 2;  ///< that have had no job yet
    std::chrono::seconds idle_exit{60};
  };
  Supervisor(core::UniqueFd node, Sandbox sandbox, Options options);

  /// Until the node hangs up or there was no job for `idle_exit`.
  void run();

 private:
  using Clock = std::chrono::steady_clock;
  struct Worker {
    pid_t pid = -1;
    core::UniqueFd jobs;         ///< hangs up when the worker ends
    core::UniqueFd reply;        ///< the worker's end; hangs up when the caller has gone. None while idle.
    std::uint64_t uploader = 0;  ///< whose files alone it gets; 0: nobody's yet, or of a job without one
    unsigned jobs_before = 0;    ///< that it has done
    Clock::time_point must_end = Clock::time_point::max();
    std::chrono::milliseconds time_limit{0};  ///< of the current job
    bool out_of_time = false;
  };
  using Workers = std::list<Worker>;

  std::size_t wanted_idle() const;
  void keep_workers_ready();
  /// False when the machine has no process left to give.
  bool fork_worker();
  bool take_job();
  void dispatch(ReceivedJob received);
  /// Whether the worker has said that it is about to answer, and then wants another job.
  static bool stays(Worker& worker) noexcept;
  void end_overdue();
  /// Ends a worker, if it has not ended, and forgets it. The next one.
  Workers::iterator end(Workers::iterator worker);
  std::chrono::milliseconds time_to_wait() const;
  /// Those that have had no job yet.
  std::size_t fresh_count() const;
  bool all_idle() const;

  core::UniqueFd node_;
  const Sandbox sandbox_;
  const Options options_;
  Workers workers_;
  Clock::time_point last_job_ = Clock::now();
};

}  // namespace kadenza::services::media
