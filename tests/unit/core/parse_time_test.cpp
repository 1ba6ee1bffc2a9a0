// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/parse_time.hpp"

#include <chrono>

#include <gtest/gtest.h>

#include "core/json_input.hpp"

namespace kadenza::core {
namespace {

constexpr WallTime kNewYear = std::chrono::sys_days(std::chrono::year(2017) / 1 / 1);

TEST(ParseTime, TakesOnlyAWholeAndValidTime) {
  EXPECT_EQ(parse_time("2017-01-01 18:30", "%F %R"), kNewYear + std::chrono::minutes(18 * 60 + 30));
  for (const char* wrong :
       {"", "2017-01-01", "2017-01-01 18:30 UTC", "2017-02-30 18:30", "2017-01-01 24:00", "2017-01-01 18:60"})
    EXPECT_FALSE(parse_time(wrong, "%F %R")) << wrong;
}

TEST(ParseTime, Rfc3339HasAnyFractionAnOffsetAndLeapSeconds) {
  EXPECT_EQ(parse_rfc3339("2016-12-31T23:59:60Z"), kNewYear);
  EXPECT_EQ(parse_rfc3339("2016-12-31T18:30:00.5-05:30"), kNewYear + std::chrono::milliseconds(500));
  EXPECT_EQ(parse_rfc3339("2017-01-01T01:00:00.123999+01:00"), kNewYear + std::chrono::milliseconds(123));
  for (const char* wrong : {"2017-01-01T00:00:00", "2017-1-1T0:0:0Z", "2017-01-01T00:00:00.Z",
                            "2017-01-01T00:00:00+01", "2017-01-01T00:00:61Z", "1969-12-31T23:59:59Z"})
    EXPECT_FALSE(parse_rfc3339(wrong)) << wrong;
}

}  // namespace
}  // namespace kadenza::core
