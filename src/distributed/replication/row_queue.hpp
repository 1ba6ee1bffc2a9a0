// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <utility>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"

namespace kadenza::distributed::replication {

/// Runs one kind of job for rows of the catalogue, on a bounded number of workers. It keeps only ids, each
/// once, at about 200 bytes; the job reads the row as it is by then. Nothing is saved, because a start finds
/// the same work in the database. Thread-safe.
class RowQueue {
 public:
  static constexpr std::size_t kWorkers = 16;
  /// A retry waits at least this long for each queued row, which limits the rate of all retries.
  static constexpr auto kRetrySpacing = std::chrono::milliseconds(50);

  struct Item {
    core::SongId id;
    std::uint64_t file = 0;  ///< the short hash of a file, if the job applies only to that one
    unsigned attempt = 0;    ///< since the last add()
  };
  /// When to try again; none if the job is done.
  using Retry = std::optional<core::Duration>;
  /// Never runs twice at once for one id. One that throws is not retried.
  using Job = std::function<core::Task<Retry>(Item)>;
  /// Keeps the queue, and whatever the job uses, alive while there is work.
  using Owner = std::shared_ptr<const void>;

  RowQueue(const core::Clock& clock, core::Timers& timers, boost::asio::any_io_executor executor, Job job)
      : clock_(clock), timers_(timers), executor_(std::move(executor)), job_(std::move(job)) {}

  /// Has the job begin after `delay`, in place of any earlier plan for this id.
  void add(const Owner& owner, const Item& item, core::Duration delay = {});

 private:
  struct Entry {
    core::Instant due;
    std::uint64_t file = 0;
    unsigned attempts = 0;
    bool running = false;
  };

  /// Starts the jobs that are due, as far as workers are free.
  void dispatch(const Owner& owner);
  core::Task<void> run(Owner owner, Item item);
  core::Task<void> wake_at(Owner owner, core::Instant time);
  void finish(const core::SongId& id, Retry retry);

  const core::Clock& clock_;
  core::Timers& timers_;
  const boost::asio::any_io_executor executor_;
  const Job job_;

  std::mutex mutex_;  // guards all below
  std::map<core::SongId, Entry> entries_;
  std::set<std::pair<core::Instant, core::SongId>> waiting_;  ///< the entries that are not running
  bool timer_set_ = false;
};

}  // namespace kadenza::distributed::replication
