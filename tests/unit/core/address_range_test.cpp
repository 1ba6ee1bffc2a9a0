// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/address_range.hpp"

#include <array>

#include <gtest/gtest.h>

namespace kadenza::core {
namespace {

bool covers(const char* range, const char* address) {
  const auto parsed = parse_address_range(range);
  EXPECT_TRUE(parsed) << range;
  return parsed && is_within(boost::asio::ip::make_address(address), std::array{*parsed});
}

TEST(AddressRange, CoversItsPrefixAndNoMore) {
  EXPECT_TRUE(covers("172.18.0.5", "172.18.0.5"));
  EXPECT_FALSE(covers("172.18.0.5", "172.18.0.4"));
  EXPECT_TRUE(covers("172.16.0.0/12", "172.31.255.255"));
  EXPECT_FALSE(covers("172.16.0.0/12", "172.32.0.0"));
  EXPECT_TRUE(covers("172.18.0.5/16", "172.18.9.9"));
  EXPECT_TRUE(covers("fd00:1::/33", "fd00:1:7fff::1"));
  EXPECT_FALSE(covers("fd00:1::/33", "fd00:1:8000::1"));
}

TEST(AddressRange, AMappedAddressIsAnIpv4Address) {
  EXPECT_TRUE(covers("10.0.0.0/8", "::ffff:10.1.2.3"));
  EXPECT_TRUE(covers("::ffff:10.1.2.3", "10.1.2.3"));
  EXPECT_FALSE(covers("::/8", "::ffff:10.1.2.3"));
  EXPECT_FALSE(covers("10.0.0.0/8", "a00::1"));
}

TEST(AddressRange, RefusesOtherText) {
  for (const char* text : {"", "caddy", "10.0.0.1:80", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-1",
                           "10.0.0.0/8/8", "::/129", "0.0.0.0/0", "::/0", "/8"})
    EXPECT_FALSE(parse_address_range(text)) << text;
}

}  // namespace
}  // namespace kadenza::core
