// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/scanning/playlist_queue.hpp"

#include <cstddef>

#include <gtest/gtest.h>

#include "core/message_ids.hpp"
#include "rules/smart/rules.hpp"

namespace kadenza::rules::scanning {
namespace {

TEST(PlaylistQueue, PutsSmartPlaylistsLast) {
  PlaylistQueue queue({"a.nsp", "c.m3u", "b.m3u8"});
  EXPECT_EQ(queue.pop(), "c.m3u");
  EXPECT_EQ(queue.pop(), "b.m3u8");
  EXPECT_EQ(queue.pop(), "a.nsp");
  EXPECT_TRUE(queue.empty());
}

TEST(PlaylistQueue, RetriesOnlyUnknownReferencesUpToTheNestingLimit) {
  const core::Error unknown{core::Errc::kInvalidArgument,
                            core::message(core::message_ids::kSmartPlaylistReferenceUnknown, "unknown")};
  PlaylistQueue queue({"a.nsp", "b.nsp", "c.m3u"});
  EXPECT_FALSE(queue.retry(queue.pop(), core::fail(core::Errc::kInvalidArgument).error()));
  EXPECT_TRUE(queue.retry(queue.pop(), unknown));
  EXPECT_EQ(queue.pop(), "b.nsp");
  for (std::size_t retries = 1; retries < smart::kPlaylistDepthMax; ++retries) {
    ASSERT_TRUE(queue.retry(queue.pop(), unknown));
  }
  EXPECT_FALSE(queue.retry(queue.pop(), unknown));
  EXPECT_TRUE(queue.empty());
}

}  // namespace
}  // namespace kadenza::rules::scanning
