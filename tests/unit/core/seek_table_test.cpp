// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/seek_table.hpp"

#include <chrono>
#include <cstddef>
#include <span>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace kadenza::core {
namespace {

using std::chrono::milliseconds;

SeekTable table_of_three_seconds() {
  return {.sample_rate = 1000,
          .channels = 2,
          .delay = 100,
          .samples = 2900,
          .end = 900,
          .config = {1, 2},
          .points = {{500, 0}, {600, 1000}, {850, 2000}},
          .packets = {60, 40, 200, -50, 50},
          .packet_samples = 500};
}

TEST(SeekTable, FindsThePointAtOrBeforeATimeOfTheMusic) {
  const auto table = table_of_three_seconds();
  EXPECT_EQ(table.point_at(milliseconds(-200)), 0U);
  EXPECT_EQ(table.point_at(milliseconds(899)), 0U);
  EXPECT_EQ(table.point_at(milliseconds(900)), 1U);
  EXPECT_EQ(table.point_at(milliseconds::max()), 2U);
}

TEST(SeekTable, EndsARangeAtAPoint) {
  const auto table = table_of_three_seconds();
  EXPECT_EQ(table.range_from(0, milliseconds(1500), 1000), (ByteRange{500, 350}));
  EXPECT_EQ(table.range_from(0, milliseconds(1500), 100), (ByteRange{500, 100}));
  EXPECT_EQ(table.range_from(1, milliseconds(1500), 1000), (ByteRange{600, 300}));
  EXPECT_THAT(table.packets_in({600, 250}), ::testing::ElementsAre(200, -50));
}

TEST(SeekTable, DecodesOnlyAWholeAndConsistentTable) {
  auto table = table_of_three_seconds();
  const auto encoded = table.encode();
  EXPECT_EQ(SeekTable::decode(encoded), table);
  for (std::size_t size = 0; size < encoded.size(); ++size)
    EXPECT_FALSE(SeekTable::decode(std::span(encoded).first(size))) << size;
  table.end = 850;
  EXPECT_FALSE(SeekTable::decode(table.encode()));
  table = table_of_three_seconds();
  table.sample_rate = 0;
  EXPECT_FALSE(SeekTable::decode(table.encode()));
}

}  // namespace
}  // namespace kadenza::core
