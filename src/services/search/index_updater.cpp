// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/search/index_updater.hpp"

#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace kadenza::services::search {
namespace {

// How often a quiet index is looked after: an index that a search found damaged waits no longer than this.
constexpr std::chrono::seconds kQuiet{10};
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
  while (!stopping_) {
    changed_.wait_for(lock, kQuiet, [this] { return pending_ || stopping_; });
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
    changed_.wait_for(lock, more ? pause_ : kAfterError,
                      [this] { return stopping_ || (!failing_ && awaited_ > indexed_); });
  }
}

}  // namespace kadenza::services::search
