// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/domain/renewal.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "fixture.hpp"

namespace kadenza::distributed::domain {
namespace {

using namespace std::chrono_literals;
using std::chrono::days;

class Renewal : public ::testing::Test {
 protected:
  Renewal() {
    state.config = attic();
    state.certificates["first"] = certificate_from(kStart);
  }

  void record(std::uint8_t by, core::WallTime at, Order::Outcome outcome, core::WallTime retry_at = {}) {
    Order order;
    order.set_name(attic().name());
    order.set_at_ms(to_ms(at));
    if (outcome != Order::NOT_SENT) record_order(state.ledgers[node(by)], order);
    order.set_outcome(outcome);
    order.set_retry_at_ms(to_ms(retry_at));
    record_order(state.ledgers[node(by)], order);
  }

  core::WallTime held_until(std::uint8_t self, core::WallTime now,
                            Initiator initiator = Initiator::kRenewal) {
    return order_hold(state, attic(), node(self), initiator, now).value_or(Hold()).until;
  }

  State state;
};

TEST_F(Renewal, EveryMembersTurnComesAfterTwoThirdsAndBeforeExpiry) {
  EXPECT_EQ(renewal_turn(state, 0), kStart + days(30));
  EXPECT_EQ(renewal_turn(state, 1), kStart + days(30) + 36h);
  EXPECT_LT(renewal_turn(state, 1000), kStart + days(45));
}

TEST_F(Renewal, MembersThatAreAllCutOffStayWithinTheWeeklyLimit) {
  for (std::size_t rank = 0; rank < 5; ++rank)
    EXPECT_GT(renewal_turn(state, rank + 5) - renewal_turn(state, rank), days(7));
}

TEST_F(Renewal, ARemovalReplacesTheCertificateAndThenRevokesIt) {
  state.removals = 1;
  EXPECT_EQ(renewal_turn(state, 3), core::WallTime());
  EXPECT_TRUE(certificates_to_revoke(state, kStart).empty());
  state.certificates["second"] = certificate_from(kStart + 1h, 1);
  state.certificates["from the other side"] = certificate_from(kStart + 2h);
  EXPECT_EQ(renewal_turn(state, 0), kStart + 1h + days(30));
  EXPECT_EQ(certificates_to_revoke(state, kStart + 3h),
            (std::vector<std::string>{"first", "from the other side"}));
}

TEST_F(Renewal, AClockFarAheadNeverDeletesTheCertificateInUse) {
  state.certificates["second"] = certificate_from(kStart + days(30));
  EXPECT_TRUE(certificates_to_forget(state, kStart + days(44)).empty());
  EXPECT_EQ(certificates_to_forget(state, kStart + days(999)), std::vector<std::string>{"first"});
}

TEST_F(Renewal, RetryAfterHoldsEveryNodeAndTheAdmin) {
  record(1, kStart, Order::FAILED, kStart + days(2));
  record(1, kStart + 1h, Order::NOT_SENT);
  EXPECT_EQ(held_until(2, kStart + 2h, Initiator::kAdmin), kStart + days(2));
  EXPECT_EQ(held_until(2, kStart + days(2)), core::WallTime());
}

TEST_F(Renewal, AnInterruptedOrderHoldsOthersForAWhile) {
  record(1, kStart, Order::PENDING);
  EXPECT_EQ(held_until(2, kStart), kStart + 20min);
  EXPECT_EQ(held_until(1, kStart), kStart + 1h);
  EXPECT_EQ(held_until(1, kStart, Initiator::kAdmin), core::WallTime());
}

TEST_F(Renewal, TheWeeklyLimitCountsAllNodes) {
  for (std::uint8_t i = 0; i < 4; ++i) record(i, kStart + days(i), Order::ISSUED);
  EXPECT_EQ(held_until(9, kStart + days(4)), kStart + days(7));
  EXPECT_EQ(held_until(9, kStart + days(4), Initiator::kAdmin), core::WallTime());
  record(9, kStart + days(4), Order::ISSUED);
  EXPECT_EQ(held_until(9, kStart + days(4), Initiator::kAdmin), kStart + days(7));
}

TEST_F(Renewal, FailedValidationsAreLimitedPerHour) {
  for (int i = 0; i < 4; ++i) record(1, kStart + i * 1min, Order::FAILED);
  EXPECT_EQ(held_until(2, kStart + 5min, Initiator::kAdmin), kStart + 1h);
}

TEST_F(Renewal, AYearOfFailuresBacksOffAndKeepsTheLedgerSmall) {
  for (const auto outcome : {Order::FAILED, Order::NOT_SENT}) {
    state.ledgers.clear();
    int attempts = 0;
    for (core::WallTime now = kStart; now < kStart + days(365); now = held_until(1, now), ++attempts) {
      record(1, now, outcome);
      ASSERT_GT(held_until(1, now), now);
    }
    EXPECT_NEAR(attempts, outcome == Order::FAILED ? 730 : 8760, 10);
    EXPECT_LE(state.ledger_of(node(1)).orders_size(), 20);
    EXPECT_NE(last_failure(state), nullptr);
  }
  record(2, kStart + days(366), Order::ISSUED);
  EXPECT_EQ(last_failure(state), nullptr);
}

TEST_F(Renewal, AnOrderFromAWrongClockHoldsNobody) {
  record(1, kStart + days(400), Order::PENDING);
  EXPECT_EQ(held_until(2, kStart), core::WallTime());
}

}  // namespace
}  // namespace kadenza::distributed::domain
