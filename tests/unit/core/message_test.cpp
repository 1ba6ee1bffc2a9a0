// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/message.hpp"

#include <gtest/gtest.h>

namespace kadenza::core {
namespace {

Message nested_message(int depth) {
  return depth == 1 ? Message("x") : message("outer", "({})", nested_message(depth - 1));
}

TEST(Message, ArgumentsStayText) {
  const Message made = message("pair", "{} and {}", "{}", 7);
  EXPECT_EQ(made, "{} and 7");
  EXPECT_EQ(made.id(), "pair");
  ASSERT_EQ(made.arguments().size(), 2u);
  EXPECT_EQ(fill_in("{} y {}", made.arguments()), "{} y 7");
  EXPECT_FALSE(fill_in("{}", made.arguments()));
  EXPECT_FALSE(fill_in("{} {} {}", made.arguments()));
}

TEST(Message, PackingKeepsIdsOfArguments) {
  const std::string packed = pack(message("outer", "{}: {}", "3:a", message("inner", "no {}", "ñ")));
  const Message read = unpack_message(packed).value_or(Message());
  EXPECT_EQ(read, "3:a: no ñ");
  EXPECT_EQ(read.id(), "outer");
  ASSERT_EQ(read.arguments().size(), 2u);
  EXPECT_EQ(read.arguments()[0].id(), "");
  EXPECT_EQ(read.arguments()[1].id(), "inner");
  for (std::size_t size = 0; size < packed.size(); ++size)
    EXPECT_FALSE(unpack_message(packed.substr(0, size)));
  EXPECT_FALSE(unpack_message(packed + "0"));
}

TEST(Message, UnpackingHasLimits) {
  EXPECT_TRUE(unpack_message(pack(nested_message(kMessageDepthMax))));
  EXPECT_FALSE(unpack_message(pack(nested_message(kMessageDepthMax + 1))));
  EXPECT_FALSE(unpack_message(pack(Message("x", "many", std::vector<Message>(kMessageArgumentsMax + 1)))));
  EXPECT_FALSE(unpack_message("99999999999999999999999:x0:0:"));
}

}  // namespace
}  // namespace kadenza::core
