// SPDX-License-Identifier: AGPL-3.0-or-later
// Documents through a node that reaches too few others, with whole members in the simulator.
#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "distributed/documents/documents.hpp"
#include "sim/library_world.hpp"

namespace kadenza::distributed::documents {
namespace {

using namespace std::chrono_literals;

class CutOff : public ::testing::Test {
 protected:
  using Outcome = core::Result<Documents::Seen>;

  explicit CutOff(unsigned hosts = 5) : world(7, with_hosts(hosts)) {}

  static sim::LibraryOptions with_hosts(unsigned hosts) {
    sim::LibraryOptions options;
    options.hosts = hosts;
    return options;
  }
  /// The document has the field "old" on its three replicas.
  void SetUp() override {
    for (auto& host : world.hosts()) world.start(host);
    world.run_for(10s);
    ASSERT_TRUE(put(world.hosts()[0], "old", {}));
    world.run_for(60s);
    for (auto& host : world.hosts()) (holds(host) ? replicas : others).push_back(&host);
    ASSERT_EQ(replicas.size(), 3U);
  }
  bool holds(const sim::LibraryHost& host) const { return host.documents.states().contains(id); }
  static Documents& documents(sim::LibraryHost& host) { return host.running()->member().documents(); }
  void crash_all_but(const sim::LibraryHost* survivor) {
    for (auto& host : world.hosts()) {
      if (&host != survivor) world.crash(host);
    }
  }

  Outcome run(const std::function<core::Task<Outcome>()>& body) {
    std::optional<Outcome> result;
    world.spawn([&]() -> core::Task<void> { result.emplace(co_await body()); });
    while (!result) world.engine().run_for(10ms);
    return std::move(*result);
  }
  Outcome edit(sim::LibraryHost& host, const Documents::Change& change, const Documents::Fallback& fallback) {
    return run([&] { return documents(host).edit(id, change, world.now() + 30s, fallback); });
  }
  Outcome put(sim::LibraryHost& host, const std::string& field, const Documents::Fallback& fallback) {
    const auto change = [&](Document& document, const NextStamp& next) {
      document.fields.put(field, {}, next());
      return core::Result<void>();
    };
    return edit(host, change, fallback);
  }
  Outcome available(sim::LibraryHost& host) {
    return run([&] { return documents(host).get_available(id, world.now() + 30s); });
  }

  sim::LibraryWorld world;
  const core::DocumentId id = document_id("marks/0//ana");
  std::vector<sim::LibraryHost*> replicas, others;
  const Documents::Fallback async{core::Receipt(true), {}};
};

TEST_F(CutOff, AChangeSurvivesARestartOfItsOnlyNodeAndIsHandedOff) {
  auto& entry = *others[0];
  crash_all_but(&entry);
  EXPECT_EQ(put(entry, "refused", {}).error().code, core::Errc::kUnavailable);
  ASSERT_TRUE(put(entry, "new", async));
  EXPECT_TRUE(async.receipt.unreplicated());
  EXPECT_FALSE(documents(entry).has_quorum());

  world.crash(entry);
  for (auto& host : world.hosts()) world.start(host);
  for (int second = 0; second < 600 && holds(entry); ++second) world.run_for(1s);
  EXPECT_FALSE(holds(entry));
  EXPECT_TRUE(documents(entry).has_quorum());
  for (const auto* replica : replicas) {
    const auto fields = decode(replica->documents.states().at(id)).value().fields;
    EXPECT_TRUE(fields.find("old") && fields.find("new") && !fields.find("refused"));
  }
}

TEST_F(CutOff, AChangeWithAQuorumIsReplicated) {
  world.crash(*replicas[0]);
  ASSERT_TRUE(put(*others[0], "new", async));
  EXPECT_FALSE(async.receipt.unreplicated());
}

TEST_F(CutOff, ACopyThatWasBegunBlindIsNoLastKnownState) {
  crash_all_but(others[0]);
  ASSERT_TRUE(put(*others[0], "new", async));
  EXPECT_TRUE(available(*others[0])->partial);

  const Documents::Fallback remembering{
      async.receipt, [&] { return decode(replicas[0]->documents.states().at(id)).value(); }};
  ASSERT_TRUE(put(*others[0], "newer", remembering));
  const auto known = available(*others[0]).value();
  EXPECT_FALSE(known.partial || known.complete);
  EXPECT_EQ(known.document.fields.entries().size(), 3U);
}

TEST_F(CutOff, TwoFallbackReplicasCannotSayNotFound) {
  for (auto* replica : replicas) world.crash(*replica);
  const auto needs_the_field = [](Document&, const NextStamp&) -> core::Result<void> {
    return core::fail(core::Errc::kNotFound);
  };
  for (const auto absence : {0min, 20min}) {
    world.run_for(absence);
    auto& entry = *others[0];
    EXPECT_EQ(run([&] { return documents(entry).get(id, world.now() + 30s); }).error().code,
              core::Errc::kUnavailable);
    EXPECT_EQ(edit(entry, needs_the_field, async).error().code, core::Errc::kUnavailable);
    EXPECT_FALSE(holds(entry));
  }
}

class EvenSplit : public CutOff {
 protected:
  EvenSplit() : CutOff(4) {}
};

TEST_F(EvenSplit, BothHalvesWriteAndNeitherReadsCompletelyUntilItHeals) {
  for (const auto* host : {replicas[2], others[0]}) world.network().set_group(host->address, 1);
  world.network().cut(0, 1);
  world.network().cut(1, 0);
  ASSERT_TRUE(put(*others[0], "right", {}));
  ASSERT_TRUE(put(*replicas[0], "left", {}));
  world.run_for(2min);  // until each node has missed the other two
  for (auto& host : world.hosts()) {
    const auto known = available(host).value();
    EXPECT_FALSE(known.complete || known.partial || documents(host).has_quorum());
    EXPECT_EQ(known.document.fields.entries().size(), 2U);
  }

  world.network().heal();
  world.run_for(10min);
  for (auto& host : world.hosts()) {
    const auto known = available(host).value();
    EXPECT_TRUE(known.complete && documents(host).has_quorum());
    EXPECT_EQ(known.document.fields.entries().size(), 3U);
  }
}

}  // namespace
}  // namespace kadenza::distributed::documents
