// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/source.hpp"

#include <gtest/gtest.h>

namespace kadenza::core {
namespace {

using boost::asio::ip::make_address;

TEST(Source, IsAnAddressOrAHomesNetwork) {
  EXPECT_EQ(source_of(make_address("192.0.2.7")), make_address("192.0.2.7"));
  EXPECT_EQ(source_of(make_address("::ffff:192.0.2.7")), make_address("192.0.2.7"));
  EXPECT_EQ(source_of(make_address("2001:db8:1:2:3:4:5:6")), source_of(make_address("2001:db8:1:2::7")));
  EXPECT_NE(source_of(make_address("2001:db8:1:2::7")), source_of(make_address("2001:db8:1:3::7")));
}

}  // namespace
}  // namespace kadenza::core
