// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/message_ids.hpp"

#include <gtest/gtest.h>

namespace kadenza::core {
namespace {

TEST(MessageIds, IdentifyAMessageFromAnotherProcess) {
  const Message sent = message(message_ids::kTitleMissing, "no {}", "title");
  const Message received = unpack_message(pack(sent)).value_or(Message());
  EXPECT_EQ(received, "no title");
  EXPECT_EQ(received.id(), "title_missing");
  EXPECT_TRUE(received.is(message_ids::kTitleMissing));
  EXPECT_FALSE(received.is(message_ids::kArtistMissing));
  EXPECT_FALSE(Message("title_missing").is(message_ids::kTitleMissing));
}

}  // namespace
}  // namespace kadenza::core
