// SPDX-License-Identifier: AGPL-3.0-or-later
#include <chrono>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "core/spawn.hpp"
#include "services/listeners/local_store.hpp"
#include "services/listeners/stored_listeners.hpp"
#include "sim/memory_document_store.hpp"
#include "support/fake_library.hpp"
#include "support/manual_clock.hpp"

namespace kadenza::services::listeners {
namespace {

class ImportLease : public ::testing::Test {
 protected:
  using Journal = rules::importing::Journal;

  template <class T>
  static T finish(core::Task<T> task) {
    boost::asio::io_context io;
    auto result = core::spawn_future(io.get_executor(), std::move(task));
    io.run();
    return result.get();
  }
  Journal::LeaseAttempt attempt(Journal::Key holder = 0, const char* user = "ana") {
    return finish(listeners.try_lease({user}, holder, core::Deadline::max())).value();
  }
  void release(Journal::Key holder) {
    ASSERT_TRUE(finish(listeners.release_lease({"ana"}, holder, core::Deadline::max())));
  }

  testing::ManualClock clock;
  testing::FakeLibrary library;
  sim::MemoryDocumentStore stored;
  LocalStore store{stored, clock, 1};
  core::SeededRandom random{1};
  StoredListeners listeners{{store, library, clock, random, nullptr}};
};

TEST_F(ImportLease, HasOneHolderForEachUserUntilThatReleasesIt) {
  const auto first = attempt();
  const auto second = attempt();
  EXPECT_TRUE(first.granted);
  EXPECT_FALSE(second.granted);
  EXPECT_TRUE(attempt(0, "bea").granted);
  release(second.holder);
  EXPECT_FALSE(attempt(second.holder).granted);
  release(first.holder);
  EXPECT_TRUE(attempt(second.holder).granted);
}

TEST_F(ImportLease, ExpiresUnlessItIsRenewed) {
  const auto first = attempt();
  clock.elapsed += Journal::kLeaseTime - std::chrono::seconds(1);
  EXPECT_TRUE(attempt(first.holder).granted);
  clock.elapsed += Journal::kLeaseTime - std::chrono::seconds(1);
  EXPECT_FALSE(attempt().granted);
  clock.elapsed += std::chrono::seconds(1);
  EXPECT_TRUE(attempt().granted);
  EXPECT_FALSE(attempt(first.holder).granted);
}

TEST_F(ImportLease, FromAClockFarAheadLocksNobodyOut) {
  clock.elapsed = std::chrono::days(400);
  ASSERT_TRUE(attempt().granted);
  clock.elapsed = {};
  EXPECT_TRUE(attempt().granted);
}

}  // namespace
}  // namespace kadenza::services::listeners
