// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/spawn.hpp"

#include <chrono>
#include <exception>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <gtest/gtest.h>

namespace kadenza::core {
namespace {

TEST(Spawn, ACancellationBeforeTheStartEndsOnlyTheCoroutine) {
  boost::asio::io_context io;
  boost::asio::cancellation_signal signal;
  boost::asio::steady_timer timer(io, std::chrono::hours(1));
  std::exception_ptr thrown;
  auto body = [&]() -> Task<void> { co_await timer.async_wait(boost::asio::use_awaitable); };
  spawn(
      io.get_executor(), body, [&](const std::exception_ptr& error) { thrown = error; }, signal.slot());
  signal.emit(boost::asio::cancellation_type::terminal);
  EXPECT_NO_THROW(io.poll());
  EXPECT_TRUE(thrown);
}

}  // namespace
}  // namespace kadenza::core
