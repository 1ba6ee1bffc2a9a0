// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/transfer/uplink.hpp"

#include <chrono>
#include <optional>

#include <gtest/gtest.h>

#include "support/manual_clock.hpp"

namespace kadenza::distributed::transfer {
namespace {

using namespace std::chrono_literals;

UplinkPolicy day_and_night(Rate day, Rate night) {
  return {.rate = day, .hours = UplinkPolicy::Hours{23h, 7h, night}};
}

TEST(Uplink, SpacesRepliesAndRefusesWhatWouldTimeOut) {
  const kadenza::testing::ManualClock clock;
  Uplink uplink(clock);
  EXPECT_EQ(uplink.reserve(1'000'000).value(), clock.now());
  uplink.set({.rate = 100'000});
  for (const auto wait : {0s, 4s, 8s}) EXPECT_EQ(uplink.reserve(400'000).value(), clock.now() + wait);
  EXPECT_EQ(uplink.reserve(1).error().code, core::Errc::kTooManyRequests);
  uplink.set({.rate = 200'000});
  EXPECT_EQ(uplink.reserve(4'000'000).value(), clock.now());
  EXPECT_TRUE(uplink.reserve(1)) << "one large reply must not shut out the next";
}

TEST(Uplink, HoursMayCrossMidnight) {
  const auto policy = day_and_night(0, 50'000);
  for (const auto time : {23h, 0h, 6h}) EXPECT_EQ(UplinkState(policy, time).rate, 50'000U);
  for (const auto time : {7h, 22h}) EXPECT_TRUE(UplinkState(policy, time).is_stopped());
  EXPECT_EQ(UplinkState(policy, 1h).remaining, 6h);
  EXPECT_EQ(UplinkState(policy, 7h).remaining, 16h);
}

TEST(Uplink, TheEstimateFollowsTheHoursAndTheLink) {
  constexpr auto kHour = 3600ULL;
  const auto nights = day_and_night(0, 90'000);
  EXPECT_EQ(UplinkState(nights, 22h).expected_rate(90'000 * kHour, 0), 45'000U);
  EXPECT_EQ(UplinkState(nights, 7h).expected_rate(90'000 * kHour * 80, 0), 30'000U);
  EXPECT_EQ(UplinkState(day_and_night(0, std::nullopt), 12h).expected_rate(1000, 0), 0U);
  const UplinkState noon(day_and_night(30'000, 90'000), 12h);
  EXPECT_EQ(noon.expected_rate(50'000 * kHour * 24, 30'000), 50'000U);
  EXPECT_EQ(noon.expected_rate(50'000 * kHour * 24, 10'000), 10'000U);

  UplinkState limited({.rate = 30'000}, 12h);
  EXPECT_EQ(limited.expected_rate(1000, 900'000), 900'000U) << "deltas";
  limited.unchanged_for = 1min;
  EXPECT_EQ(limited.expected_rate(1000, 900'000), 30'000U);
}

}  // namespace
}  // namespace kadenza::distributed::transfer
