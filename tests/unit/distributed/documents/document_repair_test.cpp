// SPDX-License-Identifier: AGPL-3.0-or-later
// Repair and handoff of documents between whole members in the simulator.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "distributed/documents/documents.hpp"
#include "distributed/documents/gather.hpp"
#include "distributed/documents/methods.hpp"
#include "distributed/messages/song_message.hpp"
#include "distributed/repair/repair_messages.hpp"
#include "sim/library_world.hpp"

namespace kadenza::distributed::documents {
namespace {

using core::Result;
using namespace std::chrono_literals;

class DocumentRepairTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kHosts = 5;

  DocumentRepairTest() {
    for (auto& host : world.hosts()) world.start(host);
    world.run_for(10s);
  }
  static sim::LibraryOptions options() {
    sim::LibraryOptions chosen;
    chosen.hosts = kHosts;
    chosen.grace = 15min;
    chosen.compare = 10min;
    chosen.promise = 1h;
    return chosen;
  }

  /// By the preference list of `id`, as it was when all ran.
  sim::LibraryHost& ranked(std::size_t rank) {
    if (order.empty()) order = world.order_of(key_of(id));
    return *std::ranges::find(world.hosts(), order.at(rank)->id, &sim::LibraryHost::id);
  }
  template <class T>
  T run(std::function<core::Task<T>()> body) {
    std::optional<T> result;
    world.spawn([&]() -> core::Task<void> { result.emplace(co_await body()); });
    while (!result) world.engine().run_for(10ms);
    return std::move(*result);
  }
  bool eventually(core::Duration time, const std::function<bool()>& condition) {
    for (const auto end = world.now() + time; world.now() < end && !condition();) world.run_for(1s);
    return condition();
  }
  Result<Documents::Seen> edit(sim::LibraryHost& entry, const core::DocumentId& which,
                               const Documents::Change& change) {
    return run<Result<Documents::Seen>>(
        [&] { return entry.running()->member().documents().edit(which, change, world.now() + 10s); });
  }
  /// Merges it into the copy of this host alone.
  void give(sim::LibraryHost& host, const Document& document) {
    v1::MergeDocumentRequest request;
    request.set_id(messages::bytes_of(id));
    request.set_state(encode(document));
    auto& from = &host == &ranked(4) ? ranked(3) : ranked(4);
    ASSERT_TRUE(run<Result<v1::MergeDocumentReply>>(
        [&] { return peers::call(*from.peers, host.contact, request, world.now() + 10s); }));
  }
  bool has(const sim::LibraryHost& host, const Document& document) const {
    const auto found = host.documents.states().find(id);
    return found != host.documents.states().end() && decode(found->second) == document;
  }
  bool is_on_all_replicas(const Document& document) {
    const auto state = encode(document);
    for (std::size_t rank = 0; rank < 3; ++rank) {
      const auto& states = ranked(rank).documents.states();
      if (!states.contains(id) || states.at(id) != state) return false;
    }
    return true;
  }
  void switch_all_off_for(std::chrono::days time) {
    for (auto* host : world.running()) world.crash(*host);
    world.engine().run_for(time);
  }
  void slow_down_links() {
    for (const auto& host : world.hosts()) world.network().set_line(host.address, {62'500, 62'500});
  }

  static Documents::Change names(const std::string& name) {
    return [name](Document& document, const NextStamp& next) {
      document.fields.put("name", name, next());
      return Result<void>();
    };
  }
  Document named(const std::string& name, std::chrono::days clock_error = {}) {
    Document document;
    EXPECT_TRUE(apply_edit(document, names(name), 1, sim::SimClock(world.engine()).wall_now() + clock_error));
    return document;
  }
  /// As large as a playlist of 10,000 songs.
  static Document large() {
    Document document;
    for (int i = 0; i < 50; ++i) document.fields.put(std::to_string(i), std::string(16'000, 'x'), {1, 1});
    return document;
  }

  sim::LibraryWorld world{7, options()};
  const core::DocumentId id = document_id("playlist/summer");
  std::vector<const sim::LibraryHost*> order;
};

TEST_F(DocumentRepairTest, NodesThatReturnOneByOneAfterMonthsLoseNothing) {
  constexpr int kPlaylists = 40;
  for (int i = 0; i < kPlaylists; ++i)
    ASSERT_TRUE(edit(ranked(0), document_id(std::to_string(i)), names("Mix")));
  world.run_for(5s);
  switch_all_off_for(std::chrono::days(91));
  for (auto& host : world.hosts()) {
    const auto before = host.documents.states();
    world.start(host);
    world.run_for(20s);
    for (const auto& [kept, state] : before) EXPECT_TRUE(host.documents.states().contains(kept));
  }
  for (int i = 0; i < kPlaylists; ++i)
    EXPECT_NE(world.document_on_disks(document_id(std::to_string(i))).fields.find("name"), nullptr) << i;
}

TEST_F(DocumentRepairTest, AReplicaThatMissedARemovalLearnsOfItMonthsLater) {
  const auto created = edit(ranked(0), id, names("Mix"));
  ASSERT_TRUE(created);
  ASSERT_TRUE(eventually(1min, [&] { return is_on_all_replicas(created->document); }));
  world.crash(ranked(2));
  const auto removed = edit(ranked(0), id, [](Document& document, const NextStamp& next) {
    document.remove(next());
    return Result<void>();
  });
  ASSERT_TRUE(removed);
  switch_all_off_for(std::chrono::days(100));
  for (auto& host : world.hosts()) world.start(host);
  EXPECT_TRUE(eventually(2min, [&] { return is_on_all_replicas(removed->document); }));
}

TEST_F(DocumentRepairTest, AReplicaThatHasCaughtUpHasWhatTheOthersStoredSinceTheirLastRound) {
  world.run_for(5min);  // rounds are minutes apart by now
  auto& replica = ranked(2);
  const auto document = named("Mix");
  give(ranked(0), document);
  give(ranked(1), document);
  world.crash(replica);
  world.start(replica);
  ASSERT_TRUE(eventually(1min, [&] { return replica.running()->member().documents().is_synchronised(id); }));
  EXPECT_TRUE(has(replica, document));
}

TEST_F(DocumentRepairTest, AReplicaThatCannotStoreADocumentHasNotCaughtUp) {
  auto& replica = ranked(2);
  const auto document = named("Mix");
  world.crash(replica);
  give(ranked(0), document);
  give(ranked(1), document);
  world.start(replica);
  auto& copies = replica.running()->member().document_copies();
  while (!copies.is_current()) world.engine().run_for(100us);
  copies.set_current(false);  // every merge fails
  const auto has_caught_up = [&] { return copies.catch_up().with.contains(ranked(0).id); };
  EXPECT_FALSE(eventually(1min, has_caught_up));
  copies.set_current(true);
  EXPECT_TRUE(eventually(5min, has_caught_up));
  EXPECT_TRUE(has(replica, document));
}

TEST_F(DocumentRepairTest, ANodeThatIsCatchingUpIsShownSurplusCopiesOfItsOwnPartitionsOnly) {
  world.run_for(5min);  // so that no round hands the copy off at once
  give(ranked(4), named("Mix"));
  const auto is_shown_to = [&](sim::LibraryHost& caller) {
    v1::CompareDocumentsRequest request;
    request.set_catching_up(true);
    repair::to_message(repair::Branch(), repair::Summary(), *request.mutable_comparison()->add_branches());
    const auto reply = run<Result<v1::CompareDocumentsReply>>(
        [&] { return peers::call(*caller.peers, ranked(4).contact, request, world.now() + 10s); });
    return !reply.value().comparison().comparisons(0).equal();
  };
  EXPECT_TRUE(is_shown_to(ranked(2)));
  EXPECT_FALSE(is_shown_to(ranked(3)));
}

TEST_F(DocumentRepairTest, EditsWorkEverywhereAfterAWriteFromAClockWeeksAhead) {
  const auto wrong = named("wrong", std::chrono::days(20));
  give(ranked(0), wrong);
  ASSERT_TRUE(eventually(2min, [&] { return is_on_all_replicas(wrong); }));
  for (std::size_t rank = 0; rank < kHosts; ++rank) {
    const auto name = std::to_string(rank);
    ASSERT_TRUE(edit(ranked(rank), id, names(name))) << rank;
    EXPECT_EQ(*world.document_on_disks(id).fields.find("name"), name);
  }
}

TEST_F(DocumentRepairTest, ALargeDocumentIsRepairedOverASlowLink) {
  give(ranked(0), large());
  slow_down_links();
  EXPECT_TRUE(eventually(5min, [&] { return is_on_all_replicas(large()); }));
}

TEST_F(DocumentRepairTest, ALargeDocumentIsHandedOffOverASlowLink) {
  give(ranked(4), large());
  slow_down_links();
  EXPECT_TRUE(eventually(5min, [&] { return is_on_all_replicas(large()); }));
}

TEST_F(DocumentRepairTest, ALargeDocumentCrossesASlowLinkOnceAndOutlastsAnImpatientRead) {
  for (std::size_t rank = 0; rank < 3; ++rank) give(ranked(rank), large());
  slow_down_links();
  const auto read = [&](core::Duration timeout) {
    return run<Result<Documents::Seen>>(
        [&] { return ranked(4).running()->member().documents().get(id, world.now() + timeout); });
  };
  EXPECT_FALSE(read(8s));  // one transfer takes 13 s
  const auto seen = read(8s);
  ASSERT_TRUE(seen) << seen.error().detail;
  EXPECT_TRUE(seen->complete && seen->document == large());
  EXPECT_TRUE(read(1s));
}

/// Two disks go back in time under running nodes, so that no comparison notices.
TEST_F(DocumentRepairTest, ALargeDocumentGetsReadRepairOverASlowLink) {
  for (std::size_t rank = 0; rank < 3; ++rank) give(ranked(rank), large());
  const auto emptied = [](const auto&) -> Result<std::optional<std::string>> { return encode(Document()); };
  for (const auto rank : {1U, 2U}) ASSERT_TRUE(ranked(rank).documents.apply(id, emptied));
  slow_down_links();
  ASSERT_TRUE(run<Result<Documents::Seen>>(
      [&] { return ranked(0).running()->member().documents().get(id, world.now() + 10s); }));
  EXPECT_TRUE(eventually(2min, [&] { return has(ranked(1), large()) || has(ranked(2), large()); }));
}

/// As while a write is being committed, the index of copies is ahead of the store.
TEST_F(DocumentRepairTest, AnOlderOwnCopyDoesNotStandInForALargeDocumentOfOtherReplicas) {
  for (std::size_t rank = 0; rank < 3; ++rank) give(ranked(rank), large());
  const auto older = [](const auto&) -> Result<std::optional<std::string>> { return encode(Document()); };
  ASSERT_TRUE(ranked(0).documents.apply(id, older));
  const auto seen = run<Result<Documents::Seen>>(
      [&] { return ranked(0).running()->member().documents().get(id, world.now() + 10s); });
  ASSERT_TRUE(seen);
  EXPECT_TRUE(seen->document == large());
}

TEST_F(DocumentRepairTest, ACopyHeldForAbsentReplicasIsDeliveredWhenTheyReturn) {
  const auto hint = named("written while cut off");
  give(ranked(4), hint);
  world.network().set_group(ranked(4).address, 1);
  world.network().cut(0, 1);
  world.network().cut(1, 0);
  world.run_for(5min);
  ASSERT_FALSE(has(ranked(0), hint));
  ASSERT_TRUE(has(ranked(4), hint));
  world.network().heal();
  EXPECT_TRUE(eventually(1min, [&] { return is_on_all_replicas(hint); }));
}

TEST_F(DocumentRepairTest, ADrainCountsAChangeThatCameAfterItsLastHandoff) {
  auto& member = ranked(4).running()->member();
  const auto left = [&] { return member.repair_state().documents.unsafe; };
  give(ranked(4), named("first"));
  member.leave();
  EXPECT_EQ(left(), 1U);
  ASSERT_TRUE(eventually(1min, [&] { return left() == 0; }));
  const auto second = named("second");
  give(ranked(4), second);
  EXPECT_EQ(left(), 1U);
  ASSERT_TRUE(eventually(1min, [&] { return left() == 0; }));
  EXPECT_TRUE(is_on_all_replicas(second));
}

/// How many of the candidates are asked. Each has a copy (c), proves its absence (a), cannot tell (u) or
/// fails (f).
std::size_t asked_of(std::string replies) {
  boost::asio::io_context io;
  const auto strand = boost::asio::make_strand(boost::asio::any_io_executor(io.get_executor()));
  std::size_t asked = 0;
  const auto call = [&](placement::Candidate) -> core::Task<Result<char>> {
    const char reply = replies.at(asked++);
    if (reply == 'f') co_return core::fail(core::Errc::kUnavailable);
    co_return reply;
  };
  auto done = core::spawn_future(
      strand, gather<char>(
                  strand, std::vector<placement::Candidate>(replies.size()), 3, 2,
                  [](char reply) { return reply == 'c'; }, call, 6, [](char reply) { return reply == 'a'; }));
  io.run();
  done.get();
  return asked;
}

TEST(Gather, StopsEarlyOnlyIfEveryReplyProvesAnAbsence) {
  EXPECT_EQ(asked_of("aaaaaaaaaa"), 6U);
  for (const char* replies : {"aaaaacaaaa", "aaaaauaaaa", "faaaaaaaaa"})
    EXPECT_EQ(asked_of(replies), 10U) << replies;
}

}  // namespace
}  // namespace kadenza::distributed::documents
