// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/file_ledger.hpp"

#include <chrono>

#include <gtest/gtest.h>

namespace kadenza::sim {
namespace {

TEST(FileLedger, AFileIsNeededUntil30DaysAfterItsLastHolderReleasedIt) {
  FileLedger ledger;
  const core::Digest file;
  const auto day = [](int number) { return core::Instant() + std::chrono::days(number); };
  const auto is_needed_on = [&](int number) {
    return ledger.find_lost(day(number), [](const core::Digest&, bool) { return false; }).has_value();
  };
  ledger.release("song", file, day(0));
  EXPECT_FALSE(is_needed_on(0)) << "it was never acknowledged";
  ledger.acknowledge("song", file);
  EXPECT_TRUE(is_needed_on(29));
  EXPECT_FALSE(is_needed_on(30));
  ledger.renew("folder", file);
  EXPECT_TRUE(is_needed_on(100));
  ledger.release("folder", file, day(10));
  EXPECT_FALSE(is_needed_on(100));
  ledger.renew("folder", file);
  EXPECT_TRUE(is_needed_on(100));
}

}  // namespace
}  // namespace kadenza::sim
