// SPDX-License-Identifier: AGPL-3.0-or-later
#include <cstdint>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "interface/serve_options.hpp"
#include "operations/problems/kinds.hpp"
#include "operations/zones/own_marks.hpp"
#include "operations/zones/zone_findings.hpp"

namespace kadenza::operations {
namespace {

TEST(OwnMarks, AreThePublicAddressesAndPrefixes) {
  distributed::connectivity::AddressRecord record;
  record.addresses = {"192.168.1.2:4748",        "100.64.0.1:4748", "127.0.0.1:4748",
                      "music.example:4748",      "[fd00::1]:4748",  "[2001:db8:1:2ab::7]:4748",
                      "[2001:db8:1:2cd::8]:4748"};
  record.observed = distributed::kademlia::Endpoint::parse("203.0.113.7:4748");
  record.verified = distributed::kademlia::Endpoint::parse("203.0.113.7:5000");
  EXPECT_EQ(public_networks(record), (std::vector<std::string>{"2001:db8:1:200::/56", "203.0.113.7"}));
}

TEST(OwnMarks, TheRouterIsTheDefaultGatewayWithTheLowestMetric) {
  const auto router = [](const std::string& routes, const std::string& neighbours) {
    std::istringstream first("Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT\n" +
                             routes);
    std::istringstream second("IP address HW type Flags HW address Mask Device\n" + neighbours);
    return router_hardware_address(first, second);
  };
  const std::string routes =
      "wlan0 00000000 0102A8C0 0003 0 0 600 00000000 0 0 0\n"
      "eth0 00000000 0101A8C0 0003 0 0 100 00000000 0 0 0\n"
      "tun0 0000000A 0100000A 0003 0 0 0 000000FF 0 0 0\n";
  const std::string other = "192.168.2.1 0x1 0x2 02:00:00:00:00:02 * wlan0\n";
  EXPECT_EQ(router(routes, other + "192.168.1.1 0x1 0x2 02:00:00:00:00:01 * eth0\n"), "02:00:00:00:00:01");
  EXPECT_EQ(router(routes, other + "192.168.1.1 0x1 0x0 00:00:00:00:00:00 * eth0\n"), "");
  EXPECT_EQ(router("", other), "");
}

TEST(ZoneNames, IgnoreCaseAndRefuseWhatARecordCannotHold) {
  EXPECT_EQ(interface::parse_zone("Anas-House_2").value_or("?"), "anas-house_2");
  EXPECT_FALSE(interface::parse_zone("home\nfull"));
  EXPECT_FALSE(interface::parse_zone(std::string(65, 'a')));
}

core::LibraryHealth health_in_zones(const std::vector<std::uint32_t>& zones) {
  core::LibraryHealth health;
  health.replicas = 3;
  for (const auto zone : zones) {
    auto& node = health.nodes.emplace_back();
    node.zone = zone;
    node.counted = true;
  }
  return health;
}

TEST(ZoneFindings, OneZoneIsARemarkAndLackOfRoomAnAlert) {
  const auto remark = zone_findings(health_in_zones({1, 1, 1})).at(0);
  EXPECT_EQ(remark.detail.id(), "cluster_in_one_zone");
  EXPECT_FALSE(remark.is_problem());
  EXPECT_TRUE(zone_findings(health_in_zones({1})).empty());
  EXPECT_TRUE(zone_findings(health_in_zones({1, 1, 0})).empty()) << "a member without a zone may be anywhere";

  auto health = health_in_zones({1, 1, 1, 2});
  EXPECT_EQ(zone_findings(health).at(0).detail.id(), "songs_in_two_zones");
  health.in_one_zone = 7;
  EXPECT_EQ(zone_findings(health).at(0).detail.id(), "songs_copying_to_zone");
  health.in_one_zone_without_room = 7;
  EXPECT_TRUE(zone_findings(health).at(0).is_problem());
  EXPECT_TRUE(alert_delay(zone_findings(health).at(0)));
}

TEST(ZoneFindings, AnOfflineNodeNeitherRaisesNorResolvesTheProblem) {
  auto health = health_in_zones({1, 1, 1, 2});
  health.nodes.back().counted = false;
  EXPECT_EQ(zone_findings(health).at(0).severity, Finding::Severity::kUnknown);
}

}  // namespace
}  // namespace kadenza::operations
