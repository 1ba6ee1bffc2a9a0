// SPDX-License-Identifier: AGPL-3.0-or-later
// Two whole members in the simulator, of which one is off or catching up.
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "distributed/catch_up/catch_up_state.hpp"
#include "sim/library_world.hpp"

namespace kadenza::distributed::documents {
namespace {

using core::Result;
using namespace std::chrono_literals;

class TwoNodes : public ::testing::Test {
 protected:
  TwoNodes() {
    world.form();
    world.run_for(30s);
  }

  template <class T>
  Result<T> run(std::function<core::Task<Result<T>>()> body) {
    std::optional<Result<T>> result;
    world.spawn([&]() -> core::Task<void> { result.emplace(co_await body()); });
    while (!result) world.engine().run_for(10ms);
    return std::move(*result);
  }
  Documents::Seen read() {
    return *run<Documents::Seen>(
        [&] { return home.running()->member().documents().get_available(id, world.now() + 30s); });
  }
  void write(sim::LibraryHost& through, const std::string& field) {
    const Documents::Change change = [field](Document& document, const NextStamp& next) {
      document.fields.put(field, "", next());
      return Result<void>();
    };
    ASSERT_TRUE(run<Documents::Seen>([&] {
      return through.running()->member().documents().edit(id, change, world.now() + 30s,
                                                          {core::Receipt(true), {}});
    }));
  }
  Result<core::UploadOutcome> upload(sim::LibraryHost& through, const core::Receipt& receipt) {
    return run<core::UploadOutcome>([&] {
      return through.running()->upload(sim::pretended_audio("Song", "Somebody", "", 0, 1000),
                                       world.now() + 30s, {.receipt = receipt});
    });
  }
  const CatchUpState& state() { return home.running()->member().catch_up(); }
  Result<void> await_rows() {
    return run<void>([&] { return state().await_rows(world.now() + 30s); });
  }
  Result<void> may_scan() {
    return run<void>([&] { return state().await_own_history(); });
  }
  void restart_alone(const std::optional<CatchUpRecord>& record) {
    world.crash(laptop);
    world.crash(home);
    if (record) home.caught_up = *record;
    world.start(home);
    world.run_for(10s);
  }

  sim::LibraryWorld world{3, {.hosts = 2, .grace = 15min, .compare = 60s, .promise = 1h}};
  sim::LibraryHost& home = world.hosts()[0];
  sim::LibraryHost& laptop = world.hosts()[1];
  const core::DocumentId id = document_id("notes");
};

TEST_F(TwoNodes, ARestartDoesNotCostWhatANodeKnew) {
  restart_alone(std::nullopt);
  EXPECT_TRUE(read().complete);
  EXPECT_TRUE(await_rows());
  EXPECT_TRUE(may_scan());
}

TEST_F(TwoNodes, ANewNodeProvesNothing) {
  restart_alone(CatchUpRecord());
  EXPECT_FALSE(read().complete);
  EXPECT_FALSE(await_rows());
  EXPECT_FALSE(may_scan());
}

TEST_F(TwoNodes, ARestoredNodeDistrustsItsOwnCopyUntilItHasCaughtUp) {
  write(home, "old");
  restart_alone(CatchUpRecord{.restored = true});
  EXPECT_FALSE(read().complete);
  EXPECT_FALSE(read().partial) << "it is still the last known state";
  EXPECT_FALSE(may_scan());
  world.start(laptop);
  world.run_for(1min);
  EXPECT_TRUE(may_scan());
  EXPECT_EQ(home.caught_up, (CatchUpRecord{.rows = true, .all_documents = true}));
}

TEST_F(TwoNodes, TheFirstAnswersAfterAStartHaveWhatTheOtherNodeAccepted) {
  write(home, "old");
  world.crash(home);
  write(laptop, "new");
  const auto uploaded = upload(laptop, core::Receipt(true));
  ASSERT_TRUE(uploaded) << uploaded.error().detail;
  world.start(home);
  EXPECT_FALSE(state().has_rows());
  EXPECT_NE(read().document.fields.find("new"), nullptr);
  ASSERT_TRUE(await_rows());
  EXPECT_TRUE(home.rows.row(uploaded->song.id));
}

TEST_F(TwoNodes, ASuspendedNodeIsBehindBeforeItsFirstTimerFires) {
  ASSERT_TRUE(state().has_rows());
  home.running()->set_calendar_error(8h);  // only the wall clock goes on during a suspend
  EXPECT_FALSE(state().has_rows());
  EXPECT_FALSE(state().has_fresh_documents());
  EXPECT_TRUE(await_rows());
}

TEST_F(TwoNodes, AnUploadWithoutAQuorumNeedsConsentAndIsReplicatedLater) {
  world.crash(laptop);
  EXPECT_FALSE(upload(home, core::Receipt(false)));
  const core::Receipt receipt(true);
  const auto uploaded = upload(home, receipt);
  ASSERT_TRUE(uploaded) << uploaded.error().detail;
  EXPECT_TRUE(uploaded->added && receipt.unreplicated());
  world.start(laptop);
  world.run_for(2min);
  EXPECT_EQ(world.intact_copies(uploaded->song), 2U);
}

TEST_F(TwoNodes, ConsentDoesNotSkipANodeThatIsOnline) {
  const core::Receipt receipt(true);
  const auto uploaded = upload(home, receipt);
  ASSERT_TRUE(uploaded);
  EXPECT_FALSE(receipt.unreplicated());
  EXPECT_EQ(world.intact_copies(uploaded->song), 2U);
}

TEST_F(TwoNodes, ASongOfASleepingNodeFailsAtOnceAndPlaysWhenItWakes) {
  const auto song = upload(laptop, core::Receipt()).value().song;
  const auto fetch = [&] {
    return run<std::shared_ptr<const core::SongRecord>>(
        [&] { return home.running()->member().remote_songs()->record(song.id, world.now() + 30s); });
  };
  world.network().set_group(laptop.address, 1);
  world.network().cut(0, 1);
  world.network().cut(1, 0);
  world.run_for(1min);
  const auto began = world.now();
  const auto refused = fetch();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().detail.id(), "song_node_offline");
  EXPECT_LT(world.now() - began, 2s);
  world.network().heal();
  EXPECT_TRUE(fetch());
}

}  // namespace
}  // namespace kadenza::distributed::documents
