// SPDX-License-Identifier: AGPL-3.0-or-later
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "distributed/notices/session_clock.hpp"
#include "services/notices/device_list.hpp"
#include "sim/coroutines.hpp"

namespace kadenza::services::notices {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

class SessionClocks : public ::testing::Test {
 protected:
  /// A member whose clocks are off by `error` replies, which takes `delay`.
  void hear(std::uint8_t member, milliseconds error, std::optional<milliseconds> age = {},
            milliseconds delay = {}) {
    core::NodeId id;
    id.bytes[0] = member;
    const auto asked = engine.now();
    const auto time = right.wall_now() + error;
    engine.skip(delay);
    session.observe(id, {std::chrono::floor<milliseconds>(asked.time_since_epoch()), time, time, age, true},
                    asked);
  }
  std::int64_t error_ms(std::size_t members) {
    session.update(members, true);
    return (session.now() - right.wall_now()).count();
  }

  sim::Engine engine{1};
  sim::SimClock right{engine}, own{engine, 90s};
  distributed::notices::SessionClock session{core::NodeId(), own};
};

TEST_F(SessionClocks, TheMedianStaysWhenMembersFail) {
  hear(1, -5s);
  hear(2, 1s);
  EXPECT_EQ(error_ms(3), 1000);
  engine.skip(1h);
  hear(1, -5s);
  EXPECT_EQ(error_ms(3), 1000);
  engine.skip(1h);
  EXPECT_EQ(error_ms(3), 1000);
}

TEST_F(SessionClocks, APairFollowsTheOlderClockAndItsQuickestRoundTrip) {
  hear(1, 0s, 0s);
  EXPECT_EQ(error_ms(2), 90'000);
  hear(1, 0s, 1min);
  EXPECT_EQ(error_ms(2), 0);
  hear(1, 0s, 2min, 4s);
  EXPECT_EQ(error_ms(2), 0);
}

TEST_F(SessionClocks, ANewNodeDoesNotLeadWithTheErrorOfAHandshake) {
  hear(1, 1s, 1min, 800ms);
  EXPECT_EQ(error_ms(2), 600);
  hear(1, 1s, 1min);
  EXPECT_EQ(error_ms(2), 1000);
}

TEST_F(SessionClocks, AStepOfTheWallClockYieldsToAClockInUse) {
  EXPECT_EQ(error_ms(2), 90'000);
  EXPECT_FALSE(session.restart_after_step());
  own.set_wall_error(100s);
  EXPECT_TRUE(session.restart_after_step());
  EXPECT_EQ(error_ms(2), 100'000);
  hear(1, 90s, 10s);
  EXPECT_EQ(error_ms(2), 90'000);
}

class Devices : public ::testing::Test {
 protected:
  static ListedDevice phone(std::uint64_t sequence) {
    return {"bea", {.id = "phone", .sequence = sequence, .following = "ana"}};
  }

  sim::Engine engine{1};
  sim::Coroutines coroutines{engine};
  sim::SimTimers timers{engine};
  Topics topics{coroutines.context().get_executor(), timers};
  std::vector<ListedDevice> announced;
  DeviceList list{topics, [this](const ListedDevice& device) { announced.push_back(device); }};
  const core::Instant expiry{1min};
  const ListedDevice::Key key = phone(0).key();
};

TEST_F(Devices, OnlyChangesAreAnnounced) {
  ASSERT_TRUE(list.begin_poll(phone(1), expiry));
  list.set_in_open_session(key, true);
  ASSERT_TRUE(list.begin_poll(phone(2), expiry));
  list.expire(expiry - 1s);
  EXPECT_EQ(announced.size(), 2U);
  EXPECT_EQ(list.followers().at("ana").at("bea"), 1U);
  list.expire(expiry);
  EXPECT_TRUE(announced.back().closed && list.empty() && list.followers().empty());
}

TEST_F(Devices, TheNodeThatADeviceLeftCannotUnlistIt) {
  const auto poll = list.begin_poll(phone(2), expiry).value();
  auto expired = phone(1);
  expired.closed = true;
  list.receive(expired, expiry);
  EXPECT_TRUE(list.is_latest(key, poll));
  list.receive(phone(3), expiry);
  EXPECT_FALSE(list.is_latest(key, poll));
  EXPECT_EQ(list.of("bea").size(), 1U);
  EXPECT_TRUE(list.local().empty() && list.of("be").empty());
}

TEST_F(Devices, AreLimitedPerUserAndPerNode) {
  const auto fill = [&](const std::string& account) {
    std::size_t count = 0;
    while (list.begin_poll({account, {.id = std::to_string(count)}}, expiry)) ++count;
    return count;
  };
  EXPECT_EQ(fill("ana"), core::kDevicesPerUserMax);
  for (int user = 0; user < 100; ++user) fill(std::to_string(user));
  EXPECT_EQ(list.local().size(), core::kDevicesMax);
  list.close({"ana", "0"});
  EXPECT_EQ(fill("bea"), 1U);
}

}  // namespace
}  // namespace kadenza::services::notices
