// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/search/index_updater.hpp"

#include <algorithm>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace kadenza::services::search {
namespace {

// How often a quiet index is looked after: an index that a search found damaged waits no longer than this.
constexpr std::chrono::seconds kQuiet{10};
// A commit rewrites about 400 kB, however few rows it has. So the pause grows to a tenth of the time for
// which rows have kept coming, as in a folder's first scan.
constexpr std::chrono::milliseconds kBurstPauseMax{5000};
constexpr int kBurstShare = 10;
constexpr std::chrono::seconds kAfterError{1};
constexpr std::chrono::milliseconds kPollInterval{2};

}  // namespace

IndexUpdater::IndexUpdater(SearchIndex& index, OnError on_error, std::chrono::milliseconds pause)
    : index_(index), on_error_(std::move(on_error)), pause_(pause), thread_([this] { run(); }) {}

IndexUpdater::~IndexUpdater() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void IndexUpdater::notify() {
  {
    const std::lock_guard lock(mutex_);
    ++notified_;
    if (std::exchange(pending_, true)) return;
  }
  changed_.notify_one();
}

core::Task<bool> IndexUpdater::catch_up(std::chrono::nanoseconds timeout) {
  std::uint64_t needed = 0;
  {
    const std::lock_guard lock(mutex_);
    needed = awaited_ = notified_;
  }
  changed_.notify_one();
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  const auto executor = co_await boost::asio::this_coro::executor;
  boost::asio::steady_timer timer(executor);
  while (indexed_ < needed) {
    if (failing_ || !index_.complete() || std::chrono::steady_clock::now() >= deadline) co_return false;
    timer.expires_after(kPollInterval);
    co_await timer.async_wait(boost::asio::use_awaitable);
  }
  co_return true;
}

void IndexUpdater::run() {
  std::unique_lock lock(mutex_);
  for (auto burst_began = std::chrono::steady_clock::now(); !stopping_;) {
    const auto idle_since = std::chrono::steady_clock::now();
    changed_.wait_for(lock, kQuiet, [this] { return pending_ || stopping_; });
    const auto now = std::chrono::steady_clock::now();
    // While somebody searches, a backlog would delay the answers.
    if (now - idle_since > kBurstPauseMax || awaited_ > indexed_) burst_began = now;
    const auto burst = std::chrono::duration_cast<std::chrono::milliseconds>(now - burst_began);
    const auto pause = std::max(pause_, std::min(burst / kBurstShare, kBurstPauseMax));
    pending_ = false;
    core::Result<bool> more = true;
    while (more && *more && !stopping_) {
      lock.unlock();
      const auto covered = notified_.load();
      more = index_.update();
      failing_ = !more;
      if (more && index_.complete()) indexed_ = covered;
      lock.lock();
    }
    if (!more) {
      lock.unlock();
      on_error_(more.error());
      lock.lock();
      pending_ = true;
    }
    changed_.wait_for(lock, more ? pause : kAfterError,
                      [this] { return stopping_ || (!failing_ && awaited_ > indexed_); });
  }
}

}  // namespace kadenza::services::search
