// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <limits>
#include <list>
#include <mutex>
#include <optional>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

#include "core/await_tuple.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/task.hpp"

namespace kadenza::core {

/// A weighted FIFO semaphore for coroutines, on real time. Thread-safe. Must outlive its permits and waiters.
class Semaphore {
 public:
  /// Releases its units when destroyed.
  class Permit {
   public:
    Permit() = default;
    Permit(Permit&& other) noexcept : owner_(std::exchange(other.owner_, nullptr)), units_(other.units_) {}
    Permit& operator=(Permit&& other) noexcept {
      Permit taken(std::move(other));
      std::swap(owner_, taken.owner_);
      std::swap(units_, taken.units_);
      return *this;
    }
    ~Permit() {
      if (owner_ != nullptr) owner_->release(units_);
    }

   private:
    friend class Semaphore;
    Permit(Semaphore& owner, std::size_t units) noexcept : owner_(&owner), units_(units) {}

    Semaphore* owner_ = nullptr;
    std::size_t units_ = 0;
  };

  explicit Semaphore(std::size_t capacity, std::size_t waiters_max = std::numeric_limits<std::size_t>::max())
      : capacity_(capacity), waiters_max_(waiters_max), free_(capacity) {}

  std::size_t capacity() const noexcept { return capacity_; }

  /// Never waits, and never overtakes a waiter.
  std::optional<Permit> try_acquire(std::size_t units = 1) {
    const std::scoped_lock lock(mutex_);
    if (!waiters_.empty() || units > free_) return std::nullopt;
    free_ -= units;
    return Permit(*this, units);
  }

  /// Errors, without a detail: kTooManyRequests (the queue is full, or `units` exceeds the capacity),
  /// kDeadlineExceeded, kCancelled.
  Task<Result<Permit>> acquire(Duration timeout, std::size_t units = 1) {
    if (auto permit = try_acquire(units)) co_return std::move(*permit);
    const auto executor = co_await boost::asio::this_coro::executor;
    Waiter waiter(*this, executor, units);
    if (!enqueue(waiter, timeout)) co_return fail(Errc::kTooManyRequests);
    const auto begin_wait = [this, &waiter](auto handler) {
      const std::scoped_lock lock(mutex_);
      waiter.timer.async_wait(std::move(handler));
    };
    constexpr auto kToken = kAwaitTuple;
    const auto [error] =
        co_await boost::asio::async_initiate<decltype(kToken), void(boost::system::error_code)>(begin_wait,
                                                                                                kToken);
    withdraw(waiter);
    if (waiter.permit) co_return std::move(*waiter.permit);
    co_return fail(error ? Errc::kCancelled : Errc::kDeadlineExceeded);
  }

 private:
  /// Guarded by the mutex while queued. A grant expires the timer, which also ends a wait that begins later.
  struct Waiter {
    Waiter(Semaphore& of, const boost::asio::any_io_executor& executor, std::size_t wanted)
        : owner(of), timer(executor), units(wanted) {}
    ~Waiter() { owner.withdraw(*this); }

    Semaphore& owner;
    boost::asio::steady_timer timer;
    std::size_t units;
    std::optional<std::list<Waiter*>::iterator> position;
    std::optional<Permit> permit;
  };

  bool enqueue(Waiter& waiter, Duration timeout) {
    const std::scoped_lock lock(mutex_);
    if (waiter.units > capacity_ || waiters_.size() >= waiters_max_) return false;
    waiter.timer.expires_after(timeout);
    waiter.position = waiters_.insert(waiters_.end(), &waiter);
    grant();
    return true;
  }

  void withdraw(Waiter& waiter) {
    const std::scoped_lock lock(mutex_);
    if (!waiter.position) return;
    waiters_.erase(*waiter.position);
    waiter.position.reset();
    grant();
  }

  void release(std::size_t units) {
    const std::scoped_lock lock(mutex_);
    free_ += units;
    grant();
  }

  void grant() {
    while (!waiters_.empty() && waiters_.front()->units <= free_) {
      Waiter& next = *waiters_.front();
      waiters_.pop_front();
      free_ -= next.units;
      next.position.reset();
      next.permit = Permit(*this, next.units);
      next.timer.expires_at(std::chrono::steady_clock::time_point());
    }
  }

  const std::size_t capacity_;
  const std::size_t waiters_max_;
  std::mutex mutex_;  // guards all below
  std::size_t free_;
  std::list<Waiter*> waiters_;
};

}  // namespace kadenza::core
