// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/replication/row_queue.hpp"

#include <algorithm>
#include <exception>
#include <vector>

#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/system/system_error.hpp>

#include "core/log.hpp"
#include "core/spawn.hpp"

namespace kadenza::distributed::replication {
namespace {

/// The timer is never reset, so a shorter delay may take this long.
constexpr auto kRowTimerMax = std::chrono::seconds(5);

}  // namespace

void RowQueue::add(const Owner& owner, const Item& item, core::Duration delay) {
  {
    const std::lock_guard lock(mutex_);
    Entry& entry = entries_[item.id];
    waiting_.erase({entry.due, item.id});
    entry = {clock_.now() + delay, item.file, 0, entry.running};
    if (!entry.running) waiting_.emplace(entry.due, item.id);
  }
  dispatch(owner);
}

void RowQueue::dispatch(const Owner& owner) {
  std::vector<core::Task<void>> tasks;
  {
    const std::lock_guard lock(mutex_);
    const auto now = clock_.now();
    while (!waiting_.empty() && entries_.size() - waiting_.size() < kWorkers) {
      const auto [due, id] = *waiting_.begin();
      if (due > now) {
        if (!std::exchange(timer_set_, true))
          tasks.push_back(wake_at(owner, std::min<core::Instant>(due, now + kRowTimerMax)));
        break;
      }
      waiting_.erase(waiting_.begin());
      Entry& entry = entries_.at(id);
      entry.running = true;
      tasks.push_back(run(owner, {id, entry.file, entry.attempts++}));
    }
  }
  for (auto& task : tasks) core::spawn(boost::asio::make_strand(executor_), std::move(task));
}

core::Task<void> RowQueue::run(Owner owner, Item item) {
  // Jobs that never wait would otherwise start each other on one stack.
  const auto strand = co_await boost::asio::this_coro::executor;
  co_await boost::asio::post(strand, boost::asio::use_awaitable);
  Retry retry;
  try {
    retry = co_await job_(item);
  } catch (const std::exception& exception) {
    const auto* system = dynamic_cast<const boost::system::system_error*>(&exception);
    if (system == nullptr || system->code() != boost::asio::error::operation_aborted) {
      retry = std::chrono::seconds(1U << std::min(item.attempt, 12U));
      core::log::warn("background work on song {} has failed, and will be retried: {}", item.id.text(),
                      exception.what());
    }
  }
  finish(item.id, retry);
  dispatch(owner);
}

core::Task<void> RowQueue::wake_at(Owner owner, core::Instant time) {
  co_await timers_.sleep_until(time);
  {
    const std::lock_guard lock(mutex_);
    timer_set_ = false;
  }
  dispatch(owner);
}

void RowQueue::finish(const core::SongId& id, Retry retry) {
  const std::lock_guard lock(mutex_);
  Entry& entry = entries_.at(id);
  const bool added_again = entry.attempts == 0;
  if (!added_again && !retry) {
    entries_.erase(id);
    return;
  }
  if (!added_again)
    entry.due = clock_.now() + std::max<core::Duration>(*retry, kRetrySpacing * std::ssize(entries_));
  entry.running = false;
  waiting_.emplace(entry.due, id);
}

}  // namespace kadenza::distributed::replication
