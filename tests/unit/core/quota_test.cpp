// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/quota.hpp"

#include <vector>

#include <gtest/gtest.h>

namespace kadenza::core {
namespace {

std::vector<Quota::Place> take_all(Quota& quota, const std::string& owner) {
  std::vector<Quota::Place> places;
  while (auto place = quota.take(owner)) places.push_back(std::move(place));
  return places;
}

TEST(Quota, EachOwnerLeavesSomeForTheNextUntilAllAreTaken) {
  Quota quota(80);
  const auto first = take_all(quota, "ana"), second = take_all(quota, "bea"), third = take_all(quota, "eva");
  EXPECT_EQ(first.size(), 64U);
  EXPECT_EQ(second.size(), 13U);
  EXPECT_EQ(third.size(), 3U);
  EXPECT_FALSE(quota.take("ida"));
}

TEST(Quota, WhatIsGivenBackGoesToWhoHasFewer) {
  Quota quota(80);
  auto many = take_all(quota, "ana");
  const auto few = take_all(quota, "bea");
  many.pop_back();
  EXPECT_FALSE(quota.take("ana"));
  EXPECT_TRUE(quota.take("bea"));
}

}  // namespace
}  // namespace kadenza::core
