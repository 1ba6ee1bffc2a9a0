// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/percent_encoding.hpp"

#include <string>

#include <gtest/gtest.h>

namespace kadenza::core {
namespace {

TEST(PercentEncoding, EscapesWhatIsNotKept) {
  EXPECT_EQ(percent_encoded("azAZ09-._~ /+%ñ"), "azAZ09-._~%20%2F%2B%25%C3%B1");
  EXPECT_EQ(percent_encoded("a/~", [](unsigned char byte) { return byte != '~'; }), "a/%7E");
}

TEST(PercentEncoding, RoundTripsEveryByte) {
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) bytes += static_cast<char>(byte);
  EXPECT_EQ(percent_decoded(percent_encoded(bytes)), bytes);
}

TEST(PercentEncoding, DecodesOnceAndKeepsMalformedEscapes) {
  EXPECT_EQ(percent_decoded("%2541%%c3%b1"), "%41%ñ");
  for (const char* text : {"%", "%4", "%4G", "%-1", "a+b"}) EXPECT_EQ(percent_decoded(text), text);
}

}  // namespace
}  // namespace kadenza::core
