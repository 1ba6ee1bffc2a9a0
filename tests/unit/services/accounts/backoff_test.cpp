// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/backoff.hpp"

#include <gtest/gtest.h>

namespace kadenza::services::accounts {
namespace {

using namespace std::chrono_literals;

const core::Instant kNow{1h};

TEST(Backoff, AFewMistakesCostNothing) {
  Backoff backoff;
  for (unsigned i = 0; i + 1 < Backoff::kFreeFailures; ++i) backoff.failed("ana", "home", kNow);
  EXPECT_LE(backoff.wait("ana", "home", kNow), core::Duration::zero());
}

TEST(Backoff, WaitsDoubleUpToALimit) {
  Backoff backoff;
  for (unsigned i = 0; i < Backoff::kFreeFailures; ++i) backoff.failed("ana", "home", kNow);
  EXPECT_EQ(backoff.wait("ana", "home", kNow), 1s);
  backoff.failed("ana", "home", kNow);
  EXPECT_EQ(backoff.wait("ana", "home", kNow), 2s);
  EXPECT_LE(backoff.wait("ana", "home", kNow + 2s), core::Duration::zero());
  for (int i = 0; i < 100; ++i) backoff.failed("ana", "home", kNow);
  EXPECT_EQ(backoff.wait("ana", "home", kNow), Backoff::kLongestWait);
}

TEST(Backoff, NamesWaitAloneAndSuccessForgets) {
  Backoff backoff;
  for (int i = 0; i < 10; ++i) backoff.failed("ana", "home", kNow);
  EXPECT_LE(backoff.wait("bea", "home", kNow), core::Duration::zero());
  backoff.succeeded("ana", "home");
  EXPECT_LE(backoff.wait("ana", "home", kNow), core::Duration::zero());
  EXPECT_EQ(backoff.size(), 0U);
}

TEST(Backoff, AStrangerWaitsAloneAlsoAfterTheOwnerHasLoggedIn) {
  Backoff backoff;
  for (int i = 0; i < 100; ++i) backoff.failed("ana", "stranger", kNow);
  EXPECT_LE(backoff.wait("ana", "home", kNow), core::Duration::zero());
  backoff.succeeded("ana", "home");
  EXPECT_EQ(backoff.wait("ana", "stranger", kNow), Backoff::kLongestWait);
  backoff.forget("ana");
  EXPECT_LE(backoff.wait("ana", "stranger", kNow), core::Duration::zero());
}

TEST(Backoff, AThousandSourcesGetNoMoreGuessesThanAFew) {
  Backoff backoff;
  std::size_t guesses = 0;
  for (int i = 0; i < 1000; ++i) {
    const auto source = std::to_string(i);
    for (; backoff.wait("ana", source, kNow) <= core::Duration::zero(); ++guesses)
      backoff.failed("ana", source, kNow);
  }
  EXPECT_EQ(guesses, (Backoff::kSourcesMax + 1) * Backoff::kFreeFailures);
}

TEST(Backoff, AFamiliarSourceWaitsForItsOwnFailuresOnly) {
  Backoff backoff;
  backoff.succeeded("ana", "home");
  for (int i = 0; i < 1000; ++i) backoff.failed("ana", std::to_string(i), kNow);
  EXPECT_EQ(backoff.wait("ana", "hotel", kNow), Backoff::kLongestWait);
  EXPECT_LE(backoff.wait("ana", "home", kNow), core::Duration::zero());
  for (unsigned i = 0; i < Backoff::kFreeFailures; ++i) backoff.failed("ana", "home", kNow);
  EXPECT_EQ(backoff.wait("ana", "home", kNow), Backoff::kFirstWait);
}

TEST(Backoff, SourcesOfLongAgoMakeRoom) {
  Backoff backoff;
  for (std::size_t i = 0; i < Backoff::kSourcesMax; ++i) backoff.failed("ana", std::to_string(i), kNow);
  const auto later = kNow + Backoff::kMemory;
  for (int i = 0; i < 10; ++i) backoff.failed("ana", "stranger", later);
  EXPECT_LE(backoff.wait("ana", "home", later), core::Duration::zero());
}

TEST(Backoff, InventedNamesDoNotFillTheMemory) {
  Backoff backoff;
  for (int i = 0; i < 10; ++i) backoff.failed("ana", "home", kNow);
  for (std::size_t i = 0; i < Backoff::kNamesMax; ++i) {
    backoff.failed(std::to_string(i), "home", kNow);
    if (i % 1000 == 0) backoff.failed("ana", "home", kNow);
  }
  EXPECT_EQ(backoff.size(), Backoff::kNamesMax);
  EXPECT_GT(backoff.wait("ana", "home", kNow), core::Duration::zero())
      << "the name under attack was forgotten";
}

}  // namespace
}  // namespace kadenza::services::accounts
