// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/rate_limiter.hpp"

#include <gtest/gtest.h>

namespace kadenza::distributed::connectivity {
namespace {

TEST(RelayRateLimiter, KeepsToItsRateAndSavesNoMoreThanItsBurst) {
  using std::chrono::milliseconds;
  RateLimiter limiter(200'000);
  const RateLimiter::TimePoint start(std::chrono::hours(1));
  auto now = start;
  for (int piece = 0; piece < 60; ++piece) now += limiter.delay(10'000, now);
  EXPECT_EQ(now - start, milliseconds(2950));

  now += std::chrono::hours(1);
  EXPECT_EQ(limiter.delay(10'000, now), milliseconds(0));
  EXPECT_EQ(limiter.delay(10'000, now), milliseconds(50));
  EXPECT_EQ(limiter.delay(10'000, now), milliseconds(100));
}

}  // namespace
}  // namespace kadenza::distributed::connectivity
