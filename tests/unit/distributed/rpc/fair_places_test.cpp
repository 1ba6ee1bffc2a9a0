// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/fair_places.hpp"

#include <array>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace kadenza::distributed::rpc {
namespace {

using boost::asio::ip::make_address;
using namespace std::chrono_literals;

class FairPlacesTest : public ::testing::Test {
 protected:
  /// Connection `number` comes from 192.0.2.`source`.
  bool take(int source, std::size_t number) {
    return places_.take(make_address("192.0.2." + std::to_string(source)), &connections_.at(number), now_);
  }
  bool leave(std::size_t number) { return places_.leave(&connections_.at(number)); }

  std::array<char, 16> connections_{};
  std::vector<std::ptrdiff_t> displaced_;
  core::Instant now_{};
  FairPlaces places_{{.places = 4, .long_enough = 1s, .displaced = [this](FairPlaces::Holder holder) {
                        displaced_.push_back(static_cast<const char*>(holder) - connections_.data());
                      }}};
};

TEST_F(FairPlacesTest, OneSourceMayHaveAllThatNobodyElseWants) {
  for (std::size_t i = 0; i < 4; ++i) EXPECT_TRUE(take(1, i));
  EXPECT_FALSE(take(1, 4));
  EXPECT_TRUE(leave(2));
  EXPECT_FALSE(leave(2));
  EXPECT_TRUE(take(1, 5));
  EXPECT_EQ(places_.taken(), 4u);
  EXPECT_TRUE(displaced_.empty());
}

TEST_F(FairPlacesTest, WhoHasManyGivesUpItsOldestForWhoHasFewer) {
  for (std::size_t i = 0; i < 4; ++i) EXPECT_TRUE(take(1, i));
  EXPECT_TRUE(take(2, 4));
  EXPECT_TRUE(take(2, 5));
  EXPECT_FALSE(take(2, 6)) << "both have two now";
  EXPECT_TRUE(take(3, 7));
  EXPECT_EQ(displaced_, (std::vector<std::ptrdiff_t>{0, 1, 2}));
  EXPECT_FALSE(leave(0)) << "it has lost its place";
  EXPECT_EQ(places_.taken(), 4u);
}

TEST_F(FairPlacesTest, WhoHasHadAPlaceForLongGivesWayToAnybody) {
  for (std::size_t i = 0; i < 4; ++i) {
    EXPECT_TRUE(take(1, i));
    now_ += 300ms;
  }
  EXPECT_TRUE(take(1, 4)) << "the first is there for 1.2 s";
  EXPECT_FALSE(take(1, 5)) << "the second for 0.9 s";
  EXPECT_EQ(displaced_, std::vector<std::ptrdiff_t>{0});
}

/// Those that came first would otherwise never be done when more come than can be served.
TEST_F(FairPlacesTest, AmongEqualsWhoCameFirstStays) {
  for (int i = 0; i < 4; ++i) EXPECT_TRUE(take(i, static_cast<std::size_t>(i)));
  EXPECT_FALSE(take(9, 9));
  EXPECT_TRUE(displaced_.empty());
}

}  // namespace
}  // namespace kadenza::distributed::rpc
