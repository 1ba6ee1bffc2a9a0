// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/parallel.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

#include "core/await_tuple.hpp"
#include "core/spawn.hpp"

namespace kadenza::services::listeners {

core::Task<core::Result<void>> in_parallel(std::size_t count, IndexedJob job) {
  namespace asio = boost::asio;
  constexpr std::size_t kWidth = 8;
  if (count == 0) co_return core::Result<void>();
  if (count == 1) co_return co_await job(0);

  const auto executor = co_await asio::this_coro::executor;
  const bool throws = co_await asio::this_coro::throw_if_cancelled();
  co_await asio::this_coro::throw_if_cancelled(false);  // the workers refer to this frame
  core::Result<void> result;
  std::exception_ptr exception;
  std::size_t next = 0;
  std::size_t running = std::min(count, kWidth);
  asio::steady_timer all_ended(executor, asio::steady_timer::time_point::max());
  const auto work = [&]() -> core::Task<void> {
    while (next < count && result && !exception) {
      const auto index = next++;
      auto done = co_await job(index);
      if (!done && result) result = std::move(done);
    }
  };
  const auto ended = [&](const std::exception_ptr& thrown) {
    if (thrown) exception = thrown;
    if (--running == 0) all_ended.cancel();
  };
  for (auto workers = running; workers > 0; --workers) core::spawn(executor, work, ended);
  while (running > 0) co_await all_ended.async_wait(core::kAwaitTuple);
  co_await asio::this_coro::throw_if_cancelled(throws);
  if (exception) std::rethrow_exception(exception);
  co_return result;
}

}  // namespace kadenza::services::listeners
