// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/burst_reads.hpp"

#include <atomic>
#include <thread>

#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>
#include <gtest/gtest.h>

#include "core/spawn.hpp"

namespace kadenza::services::library {
namespace {

class BurstReadsTest : public ::testing::Test, public core::Clock {
 protected:
  core::Instant now() const noexcept override { return now_; }
  core::WallTime wall_now() const noexcept override { return {}; }

  bool stays() {
    const auto work = [] { return std::this_thread::get_id(); };
    auto thread = core::spawn_future(io_.get_executor(), reads_.run(work));
    io_.restart();
    io_.run();
    return thread.get() == std::this_thread::get_id();
  }

  std::atomic<core::Instant> now_{core::Instant()};
  boost::asio::io_context io_;
  boost::asio::thread_pool pool_{1};
  BurstReads reads_{*this, pool_.get_executor()};
};

TEST_F(BurstReadsTest, StayOnTheCallingThreadExceptAfterAPause) {
  EXPECT_FALSE(stays());
  for (int i = 0; i < 200; ++i) stays();
  EXPECT_TRUE(stays());
  now_ = now() + BurstReads::kPause;
  EXPECT_FALSE(stays());
  EXPECT_TRUE(stays());
}

}  // namespace
}  // namespace kadenza::services::library
