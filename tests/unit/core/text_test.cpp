// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/text.hpp"

#include <cstdint>
#include <string>

#include <gtest/gtest.h>

namespace kadenza::core {
namespace {

TEST(Text, TruncatesBetweenCharacters) {
  EXPECT_EQ(utf8_prefix("añ🎵", 0), "");
  EXPECT_EQ(utf8_prefix("añ🎵", 2), "a");
  EXPECT_EQ(utf8_prefix("añ🎵", 3), "añ");
  EXPECT_EQ(utf8_prefix("añ🎵", 6), "añ");
  EXPECT_EQ(utf8_prefix("añ🎵", 7), "añ🎵");
  EXPECT_EQ(utf8_prefix("\x80\x80\x80", 2), "");
  std::string text = "año";
  truncate_utf8(text, 2);
  EXPECT_EQ(text, "a");
}

TEST(Text, TrimsOnlyTheGivenCharacters) {
  EXPECT_EQ(trimmed("\t a b\n "), "a b\n");
  EXPECT_EQ(trimmed("\t a b\n ", kWhitespace), "a b");
  EXPECT_EQ(trimmed("  "), "");
  EXPECT_EQ(trimmed(""), "");
}

TEST(Text, TellsAsciiFromOtherLetters) {
  EXPECT_EQ(lower_ascii("@AÑZ["), "@aÑz[");
  EXPECT_TRUE(is_ascii("a\x7F"));
  EXPECT_FALSE(is_ascii("a\x80"));
}

TEST(Text, ParsesOnlyCompleteIntegersThatFit) {
  EXPECT_EQ(parse_integer<std::uint16_t>("65535"), 65535);
  EXPECT_EQ(parse_integer<int>("-fF", 16), -255);
  for (const char* bad : {"", "65536", "-1", "+1", " 1", "1 ", "1.0"})
    EXPECT_FALSE(parse_integer<std::uint16_t>(bad)) << bad;
}

}  // namespace
}  // namespace kadenza::core
