// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/private_address.hpp"

#include <gtest/gtest.h>

namespace kadenza::core {
namespace {

TEST(PrivateAddress, IncludesBothEndsOfEachRange) {
  for (const char* text :
       {"10.0.0.0", "10.255.255.255", "100.64.0.0", "100.127.255.255", "127.0.0.0", "127.255.255.255",
        "169.254.0.0", "169.254.255.255", "172.16.0.0", "172.31.255.255", "192.168.0.0", "192.168.255.255",
        "::1", "fc00::", "fdff::", "fe80::", "febf::"})
    EXPECT_TRUE(is_private_address(boost::asio::ip::make_address(text))) << text;
}

TEST(PrivateAddress, ExcludesAdjacentAndMappedAddresses) {
  for (const char* text :
       {"11.0.0.0", "100.63.255.255", "100.128.0.0", "126.255.255.255", "169.255.0.0", "172.15.255.255",
        "172.32.0.0", "192.169.0.0", "::", "fe00::", "fec0::", "::ffff:10.0.0.1"})
    EXPECT_FALSE(is_private_address(boost::asio::ip::make_address(text))) << text;
}

}  // namespace
}  // namespace kadenza::core
