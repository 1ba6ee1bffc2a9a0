// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/semaphore.hpp"

#include <chrono>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

#include "core/await_tuple.hpp"

namespace kadenza::core {

/// Guarded by the mutex while queued. A grant expires the timer, which also ends a wait that begins later.
struct Semaphore::Waiter {
  Waiter(Semaphore& of, const boost::asio::any_io_executor& executor, std::size_t wanted)
      : owner(of), timer(executor), units(wanted) {}
  ~Waiter() { owner.withdraw(*this); }

  Semaphore& owner;
  boost::asio::steady_timer timer;
  std::size_t units;
  std::optional<std::list<Waiter*>::iterator> position;
  std::optional<Permit> permit;
};

Task<Result<Semaphore::Permit>> Semaphore::acquire(Duration timeout, std::size_t units) {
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

bool Semaphore::enqueue(Waiter& waiter, Duration timeout) {
  const std::scoped_lock lock(mutex_);
  if (waiter.units > capacity_ || waiters_.size() >= waiters_max_) return false;
  waiter.timer.expires_after(timeout);
  waiter.position = waiters_.insert(waiters_.end(), &waiter);
  grant();
  return true;
}

void Semaphore::withdraw(Waiter& waiter) {
  const std::scoped_lock lock(mutex_);
  if (!waiter.position) return;
  waiters_.erase(*waiter.position);
  waiter.position.reset();
  grant();
}

void Semaphore::release(std::size_t units) {
  const std::scoped_lock lock(mutex_);
  free_ += units;
  grant();
}

void Semaphore::grant() {
  while (!waiters_.empty() && waiters_.front()->units <= free_) {
    Waiter& next = *waiters_.front();
    waiters_.pop_front();
    free_ -= next.units;
    next.position.reset();
    next.permit = Permit(*this, next.units);
    next.timer.expires_at(std::chrono::steady_clock::time_point());
  }
}

}  // namespace kadenza::core
