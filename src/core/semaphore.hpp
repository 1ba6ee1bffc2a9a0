// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <limits>
#include <list>
#include <mutex>
#include <optional>
#include <utility>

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
  Task<Result<Permit>> acquire(Duration timeout, std::size_t units = 1);

 private:
  struct Waiter;

  bool enqueue(Waiter& waiter, Duration timeout);
  void withdraw(Waiter& waiter);
  void release(std::size_t units);
  void grant();

  const std::size_t capacity_;
  const std::size_t waiters_max_;
  std::mutex mutex_;  // guards all below
  std::size_t free_;
  std::list<Waiter*> waiters_;
};

}  // namespace kadenza::core
