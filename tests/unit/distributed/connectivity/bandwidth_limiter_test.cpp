// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/bandwidth_limiter.hpp"

#include <gtest/gtest.h>

namespace kadenza::distributed::connectivity {
namespace {

TEST(BandwidthLimiter, KeepsToItsRateAndSavesNoMoreThanItsBurst) {
  using std::chrono::milliseconds;
  BandwidthLimiter limiter(200'000);
  const BandwidthLimiter::TimePoint start(std::chrono::hours(1));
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
