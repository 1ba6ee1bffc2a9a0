// SPDX-License-Identifier: AGPL-3.0-or-later
// What one address can use without a login, and what that leaves to the others.
#include "views/admission/visitors.hpp"

#include <chrono>
#include <cstddef>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/ip/address.hpp>

#include "unit/views/server_fixture.hpp"
#include "views/admission/connection_gate.hpp"

namespace kadenza::views {
namespace {

using boost::asio::ip::make_address;

class Gate : public ::testing::Test {
 protected:
  std::size_t fill(const std::string& address) {
    std::size_t entered = 0;
    while (gate.enter(make_address(address), now)) ++entered;
    return entered;
  }

  HttpLimits limits;
  ConnectionGate gate{limits};
  core::Instant now{};
};

TEST_F(Gate, APublicAddressOrIpv6NetworkGetsFewConnections) {
  EXPECT_EQ(fill("203.0.113.1"), 256U);
  EXPECT_EQ(fill("::ffff:203.0.113.1"), 0U);
  EXPECT_EQ(fill("2001:db8::1"), 256U);
  EXPECT_EQ(fill("2001:db8::2"), 0U);
  EXPECT_EQ(fill("2001:db8:0:1::1"), 256U);
  gate.leave(make_address("2001:db8::1"));
  EXPECT_EQ(fill("2001:db8::2"), 1U);
}

TEST_F(Gate, ATrustedProxyHasTheLimitsOfAPrivateAddress) {
  const std::vector proxies{core::parse_address_range("203.0.113.1").value_or(core::AddressRange{})};
  ConnectionGate trusting(limits, proxies);
  std::size_t entered = 0;
  while (trusting.enter(make_address("203.0.113.1"), now)) ++entered;
  EXPECT_EQ(entered, limits.connections_per_address);
}

TEST_F(Gate, ManyPublicAddressesLeaveConnectionsToTheLocalNetwork) {
  limits.connections = 256;
  EXPECT_EQ(fill("203.0.113.0"), 48U);
  for (int host = 1; host < 10; ++host) fill("203.0.113." + std::to_string(host));
  EXPECT_EQ(fill("192.168.1.2"), 64U);
}

TEST_F(Gate, PollsGetAQuarterOfTheConnections) {
  std::vector<std::shared_ptr<const void>> slots;
  const auto fill_polls = [&](const char* address) {
    while (auto slot = gate.enter_poll(make_address(address))) slots.push_back(std::move(slot));
    return slots.size();
  };
  EXPECT_EQ(fill_polls("2001:db8::1"), 64U);
  EXPECT_EQ(fill_polls("2001:db8::2"), 64U);
  EXPECT_EQ(fill_polls("192.168.1.2"), limits.connections / 4);
  slots.clear();
  EXPECT_EQ(fill_polls("2001:db8::2"), 64U);
}

TEST_F(Gate, AnonymousRequestsAndConnectionsOfAPublicAddressShareARate) {
  const auto flooder = make_address("172.32.0.1");
  std::size_t allowed = 0;
  while (gate.allow_anonymous(flooder, now)) ++allowed;
  EXPECT_EQ(allowed, limits.anonymous_burst);
  EXPECT_FALSE(gate.enter(flooder, now));
  EXPECT_TRUE(gate.enter(make_address("172.32.0.2"), now));
  now += std::chrono::seconds(1);
  EXPECT_EQ(fill("172.32.0.1"), 50U);
}

TEST_F(Gate, PrivateAddressesHaveNoRate) {
  for (const auto* address : {"127.0.0.2", "::1", "10.1.2.3", "172.31.0.1", "::ffff:192.168.0.9",
                              "100.100.1.1", "fd00::1", "fe80::1"}) {
    for (unsigned i = 0; i <= limits.anonymous_burst; ++i)
      ASSERT_TRUE(gate.allow_anonymous(make_address(address), now)) << address;
  }
}

TEST(VisitorMemory, UnreadResponsesOfOneSourceLeaveRoomForAnother) {
  const HttpLimits limits;
  Budgets budgets(limits);
  Visitors visitors(limits, budgets);
  const std::string cover(1'000'000, 'c');
  std::list<Response> unread;
  const auto respond = [&](const std::string& source) {
    unread.emplace_back().body = std::string_view(cover);
    const bool held = visitors.hold(source, nullptr, unread.back()).has_value();
    if (!held) unread.pop_back();
    return held;
  };
  while (respond("flooder"))
    ASSERT_LT(unread.size() * cover.size(), budgets.small_response_bytes.capacity() * 2 / 3);
  EXPECT_TRUE(respond("other"));
  unread.clear();
  EXPECT_TRUE(respond("flooder"));
}

TEST(VisitorCodes, OfOneSourceLeaveRelaysToAnother) {
  const HttpLimits limits;
  Budgets budgets(limits);
  Visitors visitors(limits, budgets);
  std::list<core::Quota::Place> waiting;
  while (const auto place = visitors.begin_relay("flooder")) waiting.push_back(*place);
  EXPECT_EQ(waiting.size(), 8U);
  EXPECT_TRUE(visitors.begin_relay("other"));
}

using LargeAnonymousBodies = ServerFixture;

TEST_F(LargeAnonymousBodies, ThatStallLeaveRoomForAnotherAddress) {
  options.timeouts.call = std::chrono::milliseconds(50);
  start();
  std::list<testing::HttpClient> stalled;
  for (std::size_t i = 0; i < options.limits.large_json_bodies; ++i) {
    auto& client = stalled.emplace_back(port());
    client.send(request("POST", i % 2 == 0 ? "/api/v1/session" : "/rest/ping",
                        "Content-Length: 60000\r\nExpect: 100-continue\r\n", ""));
    client.receive();
  }
  const auto body = R"({"user":"a","password":"b"})" + std::string(20'000, ' ');
  EXPECT_EQ(post("/api/v1/session", body, "", "").result_int(), 429U);
  EXPECT_EQ(post("/api/v1/session", body, "X-Forwarded-For: 203.0.113.1\r\n", "").result_int(), 401U);
}

}  // namespace
}  // namespace kadenza::views
