// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/replication/row_queue.hpp"

#include <algorithm>
#include <chrono>
#include <stdexcept>
#include <string>

#include <gtest/gtest.h>

#include "core/sha256.hpp"
#include "sim/coroutines.hpp"
#include "sim/engine.hpp"

namespace kadenza::distributed::replication {
namespace {

/// Each job takes a millisecond.
class RowQueues : public ::testing::Test {
 protected:
  core::Task<RowQueue::Retry> job(RowQueue::Item item) {
    most_running = std::max(most_running, ++running);
    co_await timers.sleep_until(clock.now() + std::chrono::milliseconds(1));
    --running;
    ++runs;
    if (throws && item.attempt == 0) throw std::runtime_error("planned");
    co_return item.attempt < retries ? RowQueue::Retry(std::chrono::seconds(5)) : std::nullopt;
  }
  void add(int rows, core::Duration delay = {}) {
    for (int row = 0; row < rows; ++row) queue.add(owner, {{core::sha256(std::to_string(row)).bytes}}, delay);
  }
  /// Returns how long the queue took to let go of its owner.
  core::Duration drain() {
    const auto began = clock.now();
    for (bool more = true; more && owner.use_count() > 1;) more = engine.step();
    EXPECT_EQ(owner.use_count(), 1);
    return clock.now() - began;
  }

  sim::Engine engine{1};
  sim::Coroutines coroutines{engine};
  sim::SimClock clock{engine};
  sim::SimTimers timers{engine};
  RowQueue::Owner owner = std::make_shared<int>();
  RowQueue queue{clock, timers, coroutines.context().get_executor(),
                 [this](RowQueue::Item item) { return job(item); }};
  std::size_t running = 0, most_running = 0, runs = 0;
  unsigned retries = 0;
  bool throws = false;
};

TEST_F(RowQueues, BoundTheirWorkersAndTheRateOfRetries) {
  retries = 1;
  add(2000);
  EXPECT_GE(drain(), 2000 * RowQueue::kRetrySpacing);
  EXPECT_EQ(runs, 4000U);
  EXPECT_EQ(most_running, RowQueue::kWorkers);
}

TEST_F(RowQueues, RunOnceMoreForARowThatChangesDuringItsJob) {
  for (int change = 0; change < 5; ++change) add(1);
  drain();
  EXPECT_EQ(runs, 2U);
  EXPECT_EQ(most_running, 1U);
}

TEST_F(RowQueues, KeepOnlyTheLastPlanForARow) {
  add(1, std::chrono::hours(1));
  add(1, std::chrono::seconds(30));
  EXPECT_EQ(drain() / std::chrono::seconds(1), 30);
  EXPECT_EQ(runs, 1U);
}

TEST_F(RowQueues, RetryAJobThatThrows) {
  throws = true;
  add(100);
  drain();
  EXPECT_EQ(runs, 200U);
}

}  // namespace
}  // namespace kadenza::distributed::replication
