// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/background.hpp"

#include <chrono>
#include <stdexcept>

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_future.hpp>
#include <gtest/gtest.h>

#include "core/spawn.hpp"

namespace kadenza::core {
namespace {

namespace asio = boost::asio;

template <class Executor>
Task<void> forever(Executor executor) {
  asio::steady_timer timer(executor, asio::steady_timer::time_point::max());
  co_await timer.async_wait(asio::use_awaitable);
}

class BackgroundTest : public ::testing::Test {
 protected:
  void stop() {
    bool stopped = false;
    auto stopping = [this, &stopped]() -> Task<void> {
      co_await background_.stop();
      stopped = true;
    };
    core::spawn(io_.get_executor(), stopping);
    io_.restart();
    io_.run();
    EXPECT_TRUE(stopped);
  }

  asio::io_context io_;
  Background background_{asio::make_strand(io_)};
};

TEST_F(BackgroundTest, StopWaitsForWhatItCancels) {
  int ended = 0;
  for (int i = 0; i < 3; ++i) {
    background_.spawn([&]() -> Task<void> {
      struct AtTheEnd {
        int& ended;
        ~AtTheEnd() { ++ended; }
      };
      const AtTheEnd at_the_end{ended};
      co_await forever(io_.get_executor());
    });
  }
  io_.poll();
  EXPECT_EQ(ended, 0);
  stop();
  EXPECT_EQ(ended, 3);
}

TEST_F(BackgroundTest, NothingIsBegunAfterTheStop) {
  stop();
  bool begun = false;
  background_.spawn([&]() -> Task<void> {
    begun = true;
    co_return;
  });
  io_.restart();
  io_.run();
  EXPECT_FALSE(begun);
}

TEST_F(BackgroundTest, StopsWhatAwaitsSeveralAtOnce) {
  using namespace asio::experimental::awaitable_operators;
  background_.spawn([this]() -> Task<void> {
    co_await (forever(io_.get_executor()) && forever(io_.get_executor()) && forever(io_.get_executor()));
  });
  io_.poll();
  EXPECT_NO_THROW(stop());
}

TEST_F(BackgroundTest, AFaultIsNotSilent) {
  background_.spawn([]() -> Task<void> {
    throw std::logic_error("fault");
    co_return;
  });
  EXPECT_THROW(io_.run(), std::logic_error);
}

TEST_F(BackgroundTest, CancelsOneAndForgetsIt) {
  const auto first = background_.spawn([this] { return forever(io_.get_executor()); });
  const auto second = background_.spawn([this] { return forever(io_.get_executor()); });
  io_.poll();
  Background::cancel(first);
  io_.poll();
  EXPECT_TRUE(first.expired());
  EXPECT_FALSE(second.expired());
  stop();
  EXPECT_TRUE(second.expired());
}

TEST_F(BackgroundTest, ALoopThatThrowsRestartsAfterADelay) {
  struct VirtualTime final : Clock, Timers {
    Instant now() const noexcept override { return time; }
    WallTime wall_now() const noexcept override { return {}; }
    Task<void> sleep_until(Instant when) override {
      time = when;
      co_return;
    }
    Instant time;
  } time;
  int starts = 0;
  auto body = [&]() -> Task<void> {
    if (++starts < 3) throw std::runtime_error("fault");
    co_await forever(io_.get_executor());
  };
  background_.spawn_restarting(body, time, time);
  io_.poll();
  stop();
  EXPECT_EQ(starts, 3);
  EXPECT_EQ(time.now(), Instant(std::chrono::seconds(2)));
}

TEST(Background, CanLogAnExceptionAndGoOn) {
  asio::io_context io;
  Background background(asio::make_strand(io), Background::OnException::kLog);
  const auto failing = background.spawn([]() -> Task<void> {
    throw std::runtime_error("fault");
    co_return;
  });
  EXPECT_NO_THROW(io.run());
  EXPECT_TRUE(failing.expired());
}

TEST(Background, IsUsedFromAnyThread) {
  asio::thread_pool pool(3);
  for (int turn = 0; turn < 200; ++turn) {
    Background background(asio::make_strand(pool));
    for (int i = 0; i < 4; ++i) background.spawn([&] { return forever(pool.get_executor()); });
    auto stopping = [&] { return background.stop(); };
    core::spawn_future(pool.get_executor(), stopping).get();
  }
}

}  // namespace
}  // namespace kadenza::core
