// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/sessions.hpp"

#include <thread>

#include <gtest/gtest.h>

#include "core/sha256.hpp"

namespace kadenza::services::accounts {
namespace {

using namespace std::chrono_literals;

const core::WallTime kLoggedInAt{std::chrono::days(20000)};

StoredSession session(const std::string& token, core::WallTime expires, std::string user = "ana") {
  return {core::sha256(token), {std::move(user), core::Role::kUploader}, expires};
}

TEST(Sessions, AKnownTokenNamesItsUser) {
  Sessions sessions;
  ASSERT_TRUE(sessions.add(session("t", kLoggedInAt + 1h)));
  const auto check = sessions.check(core::sha256("t"), kLoggedInAt);
  ASSERT_TRUE(check);
  EXPECT_EQ(check->principal.user, "ana");
  EXPECT_EQ(check->principal.role, core::Role::kUploader);
  EXPECT_FALSE(sessions.check(core::sha256("u"), kLoggedInAt));
}

TEST(Sessions, UseKeepsASessionAliveAndIdlenessEndsIt) {
  Sessions sessions;
  ASSERT_TRUE(sessions.add(session("t", kLoggedInAt + Sessions::kLifetime)));
  core::WallTime now = kLoggedInAt;
  for (int i = 0; i < 5; ++i) {
    now += std::chrono::days(60);
    EXPECT_TRUE(sessions.check(core::sha256("t"), now));
  }
  EXPECT_FALSE(sessions.check(core::sha256("t"), now + std::chrono::days(90)));
}

TEST(Sessions, AMovedExpiryIsWorthSavingOnceADay) {
  Sessions sessions;
  ASSERT_TRUE(sessions.add(session("t", kLoggedInAt + Sessions::kLifetime)));
  EXPECT_FALSE(sessions.check(core::sha256("t"), kLoggedInAt + 1h)->worth_saving);
  EXPECT_TRUE(sessions.check(core::sha256("t"), kLoggedInAt + 25h)->worth_saving);
  EXPECT_FALSE(sessions.check(core::sha256("t"), kLoggedInAt + 26h)->worth_saving);
}

TEST(Sessions, TheFileGetsOnlyValidOnes) {
  Sessions sessions;
  ASSERT_TRUE(sessions.add(session("old", kLoggedInAt)));
  ASSERT_TRUE(sessions.add(session("new", kLoggedInAt + 1h)));
  const auto all = sessions.all(kLoggedInAt);
  ASSERT_EQ(all.size(), 1U);
  EXPECT_EQ(all.front(), session("new", kLoggedInAt + 1h));
}

TEST(Sessions, AtTheLimitOnlyTheUsersOwnSessionMakesRoom) {
  Sessions sessions;
  ASSERT_TRUE(sessions.add(session("first to expire", kLoggedInAt + 1s)));
  for (std::size_t i = 0; i + 1 < Sessions::kMax; ++i) {
    ASSERT_TRUE(
        sessions.add(session(std::to_string(i), kLoggedInAt + 1h, "user " + std::to_string(i % 1000))));
  }
  EXPECT_EQ(sessions.all(kLoggedInAt).size(), Sessions::kMax);
  EXPECT_EQ(sessions.add(session("refused", kLoggedInAt + 1h, "newcomer")).error(), Sessions::full());
  EXPECT_TRUE(sessions.add(session("another", kLoggedInAt + 2h, "user 7")));
  EXPECT_EQ(sessions.all(kLoggedInAt).size(), Sessions::kMax);
  EXPECT_TRUE(sessions.check(core::sha256("first to expire"), kLoggedInAt));
  EXPECT_TRUE(sessions.check(core::sha256("0"), kLoggedInAt));
}

TEST(Sessions, NobodyCanLogOthersOut) {
  Sessions sessions;
  ASSERT_TRUE(sessions.add(session("ana's", kLoggedInAt + 1s)));
  for (std::size_t i = 0; i <= Sessions::kMax; ++i) {
    ASSERT_TRUE(sessions.add(session(std::to_string(i), kLoggedInAt + 1h + i * 1s, "bea")));
  }
  EXPECT_TRUE(sessions.check(core::sha256("ana's"), kLoggedInAt));
  EXPECT_EQ(sessions.all(kLoggedInAt).size(), 1 + Sessions::kPerUserMax);
  EXPECT_TRUE(sessions.check(core::sha256(std::to_string(Sessions::kMax)), kLoggedInAt))
      << "the last one stays";
}

TEST(Sessions, CheckedByManyThreadsWhileOthersComeAndGo) {
  Sessions sessions;
  ASSERT_TRUE(sessions.add(session("steady", kLoggedInAt + Sessions::kLifetime)));
  std::vector<std::jthread> threads;
  std::atomic<int> misses = 0;
  for (int t = 0; t < 3; ++t) {
    threads.emplace_back([&] {
      const core::Digest token = core::sha256("steady");
      for (int i = 0; i < 5000; ++i) misses += sessions.check(token, kLoggedInAt + i * 1min) ? 0 : 1;
    });
  }
  threads.emplace_back([&] {
    for (int i = 0; i < 500; ++i) {
      ASSERT_TRUE(sessions.add(session(std::to_string(i), kLoggedInAt + 1h)));
      sessions.remove(core::sha256(std::to_string(i / 2)));
      (void)sessions.all(kLoggedInAt);
    }
  });
  threads.clear();
  EXPECT_EQ(misses, 0);
}

}  // namespace
}  // namespace kadenza::services::accounts
