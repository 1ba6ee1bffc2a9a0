// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/commit_gate.hpp"

#include <chrono>
#include <cstddef>
#include <future>
#include <memory>
#include <optional>
#include <thread>

#include <gtest/gtest.h>

namespace kadenza::services::library {
namespace {

class CommitGateTest : public ::testing::Test {
 protected:
  /// Returns when the ticket is held at the gate.
  std::future<void> hold(CommitGate::Ticket& ticket) {
    const std::size_t before = gate_->waiting();
    auto passed = std::async(std::launch::async, [&ticket] { ticket.wait(); });
    while (gate_->waiting() == before &&
           passed.wait_for(std::chrono::milliseconds(1)) != std::future_status::ready)
      std::this_thread::yield();
    EXPECT_EQ(gate_->waiting(), before + 1);
    return passed;
  }

  std::shared_ptr<CommitGate> gate_ = std::make_shared<CommitGate>(3, std::chrono::hours(1));
};

TEST_F(CommitGateTest, OpensWhenTheLastTicketArrives) {
  CommitGate::Ticket first(gate_), second(gate_);
  auto passed = hold(first);
  second.wait();
  passed.get();
  EXPECT_EQ(gate_->waiting(), 0U);
}

TEST_F(CommitGateTest, OpensWhenTheLastTicketIsWithdrawn) {
  CommitGate::Ticket first(gate_);
  std::optional<CommitGate::Ticket> refused(std::in_place, gate_);
  auto passed = hold(first);
  refused.reset();
  passed.get();
  EXPECT_EQ(gate_->waiting(), 0U);
}

TEST_F(CommitGateTest, OpensForAFullBatchAndOnlyOnceForATicket) {
  CommitGate::Ticket first(gate_), second(gate_), third(gate_), slow(gate_);
  auto one = hold(first), two = hold(second);
  third.wait();
  one.get();
  two.get();
  first.wait();
  EXPECT_EQ(gate_->waiting(), 0U);
}

TEST_F(CommitGateTest, OpensAfterTheTimeout) {
  gate_ = std::make_shared<CommitGate>(3, std::chrono::milliseconds(1));
  CommitGate::Ticket first(gate_), stuck(gate_);
  first.wait();
  EXPECT_EQ(gate_->waiting(), 0U);
}

}  // namespace
}  // namespace kadenza::services::library
