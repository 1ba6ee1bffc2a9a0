// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/documents/copies.hpp"

#include <array>
#include <optional>
#include <string>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "core/spawn.hpp"
#include "distributed/documents/document.hpp"
#include "distributed/documents/document_handoff.hpp"
#include "distributed/documents/methods.hpp"
#include "services/crdt/codec.hpp"
#include "sim/memory_document_store.hpp"
#include "support/stamp_sequence.hpp"

namespace kadenza::distributed::documents {
namespace {

using core::Errc;
using core::Result;
using namespace std::chrono_literals;

struct SetClock final : core::Clock {
  core::Instant now() const noexcept override { return {}; }
  core::WallTime wall_now() const noexcept override { return wall; }
  core::WallTime wall{std::chrono::days(20'000)};
};

/// A disk that can refuse what was already agreed on.
class FullDisk final : public services::documents::DocumentStore {
 public:
  core::Task<Result<State>> find(core::DocumentId id) override { return kept.find(id); }
  core::Task<Result<void>> update(core::DocumentId id, Change change) override {
    if (!full) co_return co_await kept.update(id, std::move(change));
    const auto before = co_await kept.find(id);
    (void)change(*before);
    co_return core::fail(Errc::kNoSpace, "full");
  }
  core::Task<Result<std::vector<Stored>>> page(std::optional<core::DocumentId> after,
                                               std::size_t limit) override {
    return kept.page(after, limit);
  }

  sim::MemoryDocumentStore kept;
  bool full = false;
};

class CopiesTest : public ::testing::Test {
 protected:
  CopiesTest() { copies.set_current(true); }

  template <class T>
  T run(core::Task<T> task) {
    std::optional<T> result;
    boost::asio::io_context io;
    auto body = [&]() -> core::Task<void> { result.emplace(co_await std::move(task)); };
    core::spawn(io.get_executor(), std::move(body));
    io.run();
    return std::move(*result);
  }
  /// As somebody who has written nothing before.
  crdt::Stamp stamp() { return {hybrid.tick(clock.wall).time, ++writers}; }
  Document with(const std::string& member) {
    Document document;
    document.members.add(member, stamp());
    return document;
  }

  SetClock clock;
  FullDisk store;
  Copies copies{{store, clock, 16}};
  kadenza::testing::StampSequence hybrid{0};
  crdt::Writer writers = 0;
  const core::DocumentId id = document_id("playlist/summer");
};

TEST_F(CopiesTest, WhatComesIsMergedAndNoted) {
  const auto first = run(copies.merge(id, with("a")));
  ASSERT_TRUE(first);
  const auto second = run(copies.merge(id, with("b")));
  ASSERT_TRUE(second);
  EXPECT_NE(first->version, second->version);
  EXPECT_EQ(copies.held().find(key_of(id))->version, *second);
  const auto state = run(copies.state(id));
  ASSERT_TRUE(state && *state);
  EXPECT_EQ(held_document(id, **state).version, *second);
  EXPECT_TRUE((*run(copies.read(id)))->members.contains("a"));
}

TEST_F(CopiesTest, NothingIsShownBeforeItIsKnownWhetherItIsUpToDate) {
  ASSERT_TRUE(run(copies.merge(id, with("a"))));
  copies.set_current(false);
  EXPECT_EQ(run(copies.state(id)).error().code, Errc::kUnavailable);
  EXPECT_EQ(run(copies.read(id)).error().code, Errc::kUnavailable);
  EXPECT_EQ(run(copies.merge(id, with("b"))).error().code, Errc::kUnavailable);
}

TEST_F(CopiesTest, AStampFromTheFutureIsAcceptedUpToACentury) {
  const auto stamped = [](core::WallTime time) {
    Document document;
    document.members.add("a", {crdt::hybrid_time(time), 1});
    return document;
  };
  EXPECT_EQ(run(copies.merge(id, stamped(clock.wall + std::chrono::days(40'000)))).error().code,
            Errc::kInvalidArgument);
  EXPECT_EQ(copies.held().total().songs.count, 0U);
  EXPECT_TRUE(run(copies.merge(id, stamped(clock.wall + std::chrono::days(20)))));
}

TEST_F(CopiesTest, AMergeThatCouldNotBeDecodedIsRefused) {
  std::array<Document, 2> halves;
  for (std::size_t i = 0; i <= crdt::kEntriesMax; ++i)
    halves.at(i % 2).fields.put(std::to_string(i), {}, {1, 1});
  ASSERT_TRUE(run(copies.merge(id, halves[0])));
  EXPECT_EQ(run(copies.merge(id, halves[1])).error().code, Errc::kTooLarge);
}

TEST_F(CopiesTest, AChangeThatTheDiskRefusesIsNotHeld) {
  const auto first = run(copies.merge(id, with("a")));
  ASSERT_TRUE(first);
  store.full = true;
  EXPECT_EQ(run(copies.merge(id, with("b"))).error().code, Errc::kNoSpace);
  EXPECT_EQ(copies.held().find(key_of(id))->version, *first);
  EXPECT_EQ(run(copies.drop(id, first->version)).error().code, Errc::kNoSpace);
  EXPECT_EQ(copies.held().find(key_of(id))->version, *first);
}

TEST_F(CopiesTest, OnlyWhatHasNotChangedIsDropped) {
  const auto first = run(copies.merge(id, with("a")));
  const auto second = run(copies.merge(id, with("b")));
  EXPECT_FALSE(*run(copies.drop(id, first->version)));
  EXPECT_EQ(copies.held().total().songs.count, 1U);
  EXPECT_TRUE(*run(copies.drop(id, second->version)));
  EXPECT_EQ(copies.held().total().songs.count, 0U);
}

/// Readers see a change only when the next one begins, as if its commit had taken until then.
struct SlowCommits final : services::documents::DocumentStore {
  core::Task<Result<State>> find(core::DocumentId id) override { return committed.find(id); }
  core::Task<Result<void>> update(core::DocumentId id, Change change) override {
    committed = written;
    return written.update(id, std::move(change));
  }
  core::Task<Result<std::vector<Stored>>> page(std::optional<core::DocumentId> after,
                                               std::size_t limit) override {
    return committed.page(after, limit);
  }

  sim::MemoryDocumentStore committed, written;
};

struct LeasingReplica final : peers::Peers {
  core::Task<peers::Answer> call(kademlia::Contact, std::string_view, std::string request,
                                 core::Deadline) override {
    EXPECT_TRUE(received.ParseFromString(request));
    v1::MergeDocumentReply reply;
    reply.set_promise_ms(60'000);
    co_return reply.SerializeAsString();
  }

  v1::MergeDocumentRequest received;
};

TEST_F(CopiesTest, AHandoffDuringACommitGetsNoLeaseUntilTheReplicaHasTheWrite) {
  SlowCommits slow;
  Copies fallback{{slow, clock, 16}};
  fallback.set_current(true);
  LeasingReplica replica;
  DocumentHandoff handoff(fallback, replica, clock);
  for (const std::string member : {"in a new document", "in a stored one"}) {
    SCOPED_TRACE(member);
    ASSERT_TRUE(run(fallback.merge(id, with(member))));
    const auto offered = fallback.held().find(key_of(id)).value();
    const auto offer = [&] { return run(handoff.request_leases({}, {offered}, {})).value().songs(0); };
    EXPECT_EQ(offer(), v1::NOT_A_HOLDER);
    EXPECT_TRUE(fallback.held().find(key_of(id)));
    EXPECT_EQ(offer(), v1::PROMISED);
    const auto delivered = decode(replica.received.state());
    EXPECT_TRUE(delivered && delivered->members.contains(member));
  }
}

TEST_F(CopiesTest, ARemovedDocumentStaysRemovedForYears) {
  const auto stale = with("a");
  Document removed;
  removed.remove(stamp());
  ASSERT_TRUE(run(copies.merge(id, removed)));
  clock.wall += std::chrono::days(3650);
  ASSERT_TRUE(run(copies.merge(id, stale)));
  EXPECT_EQ(run(copies.read(id)).value(), removed);
}

TEST_F(CopiesTest, DeletedEntriesStayDeletedForYears) {
  auto stale = with("song");
  const auto item = stamp();
  stale.items.insert(0, "song", item);
  stale.fields.put("star", "", stamp());
  auto emptied = stale;
  emptied.members.remove("song");
  emptied.items.remove(item);
  emptied.fields.remove("star", stamp());
  ASSERT_TRUE(run(copies.merge(id, emptied)));
  clock.wall += std::chrono::days(3650);
  ASSERT_TRUE(run(copies.merge(id, emptied)));
  ASSERT_TRUE(run(copies.merge(id, stale)));
  EXPECT_EQ(run(copies.read(id)).value(), emptied);
}

TEST_F(CopiesTest, WhatWasAddedLongAgoAndIsRemovedWhileAHolderIsAwayDoesNotComeBack) {
  sim::MemoryDocumentStore other_store;
  Copies away{{other_store, clock, 16}};
  away.set_current(true);
  auto document = with("song");
  const auto item = stamp();
  document.items.insert(0, "song", item);
  ASSERT_TRUE(run(copies.merge(id, document)));
  ASSERT_TRUE(run(away.merge(id, document)));

  clock.wall += std::chrono::days(91);
  document.members.remove("song");
  document.items.remove(item);
  document.writes.add(stamp());
  ASSERT_TRUE(run(copies.merge(id, document)));

  const auto missed = run(away.read(id));
  ASSERT_TRUE(missed && *missed);
  ASSERT_TRUE(run(copies.merge(id, **missed)));
  const auto merged = run(copies.read(id));
  ASSERT_TRUE(merged && *merged);
  EXPECT_FALSE((*merged)->members.contains("song"));
  EXPECT_EQ((*merged)->items.size(), 0U);
}

}  // namespace
}  // namespace kadenza::distributed::documents
