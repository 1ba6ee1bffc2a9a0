// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/backoff.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>

#include <gtest/gtest.h>

namespace kadenza::core {
namespace {

TEST(ExponentialBackoff, DoublesUpToTheLongestDelay) {
  const Backoff backoff{std::chrono::seconds(3), std::chrono::seconds(20)};
  Duration delay{};
  std::size_t failures = 0;
  for (const int seconds : {3, 6, 12, 20, 20}) {
    delay = backoff.next(delay);
    EXPECT_EQ(delay, std::chrono::seconds(seconds));
    EXPECT_EQ(backoff.doubled(failures++), delay);
  }
  EXPECT_EQ(backoff.doubled(SIZE_MAX), backoff.longest);
}

TEST(ExponentialBackoff, CapsTheFirstDelayToo) {
  const Backoff backoff{std::chrono::seconds(5), std::chrono::seconds(2)};
  EXPECT_EQ(backoff.next({}), backoff.longest);
  EXPECT_EQ(backoff.doubled(0), backoff.longest);
}

}  // namespace
}  // namespace kadenza::core
