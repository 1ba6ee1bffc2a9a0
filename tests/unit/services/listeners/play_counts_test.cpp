// SPDX-License-Identifier: AGPL-3.0-or-later
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "core/identity.hpp"
#include "core/spawn.hpp"
#include "services/documents/edit.hpp"
#include "services/listeners/erased_accounts.hpp"
#include "services/listeners/play_transfer.hpp"
#include "services/listeners/stored_listeners.hpp"
#include "support/fake_library.hpp"

namespace kadenza::services::listeners {
namespace {

using namespace std::chrono_literals;

class PlayCounts : public ::testing::Test {
 protected:
  static constexpr core::WallTime kNow{1'800'000'000'000ms};
  static constexpr auto kNoDeadline = core::Deadline::max();

  struct FixedDate final : core::Clock {
    core::Instant instant;
    core::Instant now() const noexcept override { return instant; }
    core::WallTime wall_now() const noexcept override { return kNow; }
  };

  /// A node with its own copy of every document.
  struct Replica final : Store {
    Replica(PlayCounts& test, crdt::Writer name)
        : writer(name), random(name), listeners({*this, test.library, test.clock, random, {}}) {}

    core::Task<core::Result<Read>> read(std::string name, core::Deadline) override {
      Read found{copies[name]};
      fields_read += found.document.fields.entries().size();
      co_return found;
    }
    core::Task<core::Result<Document>> edit(std::string name, Change change, core::Deadline) override {
      if (edits_left == 0) co_return core::fail(core::Errc::kUnavailable);
      --edits_left;
      auto document = copies[name];
      fields_read += document.fields.entries().size();
      KADENZA_CO_TRY_VOID(documents::apply_edit(document, change, writer, kNow));
      co_return copies[name] = document;
    }

    std::map<std::string, Document> copies;
    std::size_t fields_read = 0;
    std::size_t edits_left = SIZE_MAX;
    crdt::Writer writer;
    core::SeededRandom random;
    StoredListeners listeners;
  };

  template <class T>
  static T complete(core::Task<T> task) {
    boost::asio::io_context io;
    auto result = core::spawn_future(io.get_executor(), std::move(task));
    io.run();
    return result.get();
  }
  void synchronise() {
    for (const auto& [name, document] : one.copies) other.copies[name].merge(document);
    for (const auto& [name, document] : other.copies) one.copies[name].merge(document);
    clock.instant += 1min;
  }
  core::Result<void> play(Replica& node, std::vector<core::Play> plays) const {
    return complete(node.listeners.add_plays(ana, std::move(plays), kNoDeadline));
  }
  core::Result<void> add_counts(Replica& node, std::vector<core::BaseCount> counts) const {
    return complete(node.listeners.add_base_counts(ana, std::move(counts), kNoDeadline));
  }
  auto seen(Replica& node) const {
    return complete(node.listeners.current_annotations(ana, false, kNoDeadline)).value();
  }
  /// One a second, up to `ago` before now.
  std::vector<core::Play> many_plays(int count, std::chrono::seconds ago) const {
    std::vector<core::Play> plays;
    for (int i = count; i-- > 0;) plays.push_back({song, kNow - ago - 1s * i});
    return plays;
  }

  const core::Principal ana{"ana"};
  FixedDate clock;
  testing::FakeLibrary library;
  const core::SongId song = library.add("Song", {}), second = library.add("Second", {});
  const core::ItemRef item = core::ItemRef::of(song);
  const core::ItemRef album = core::ItemRef::of(core::album_id("Artist", "Album"));
  Replica one{*this, 1}, other{*this, 2};
};

TEST_F(PlayCounts, ABaseCountAddsToSinglePlaysExceptThoseThatCameWithIt) {
  ASSERT_TRUE(play(one, many_plays(3, 48h)));
  ASSERT_TRUE(add_counts(one, {{song, 10, 3, kNow - 48h}, {second, 20, 0, kNow - 24h}}));
  EXPECT_EQ(seen(one)->of(item).plays, 10U);
  EXPECT_EQ(seen(one)->of(album), (core::Annotation{std::nullopt, 0, 30, kNow - 24h}));
  EXPECT_EQ(seen(one)->of(core::ItemRef::of(core::artist_id("Artist"))).plays, 30U);
  EXPECT_EQ(seen(one)->play_count(), 3U);

  ASSERT_TRUE(play(one, {{song, kNow}}));
  // The same history from a source that has no single plays.
  ASSERT_TRUE(add_counts(one, {{song, 10, 0, kNow - 48h}}));
  EXPECT_EQ(seen(one)->of(item), (core::Annotation{std::nullopt, 0, 11, kNow}));
  using enum core::SelectionRequest::Order;
  for (const auto& [order, first] : {std::pair(kFrequent, second), std::pair(kRecent, song)}) {
    const auto selection = complete(one.listeners.select(ana, {.order = order}, kNoDeadline)).value();
    ASSERT_EQ(selection.songs.size(), 2U);
    EXPECT_EQ(selection.songs.front().id, first);
  }
}

TEST_F(PlayCounts, ConcurrentImportsKeepTheMaximumAndRepeatingThemChangesNothing) {
  const std::vector<core::BaseCount> newer{{song, 12, 0, kNow - 1h}}, older{{song, 9, 2, kNow - 2h}};
  for (int round = 0; round < 3; ++round) {
    ASSERT_TRUE(add_counts(one, newer));
    ASSERT_TRUE(add_counts(other, older));
    synchronise();
    for (auto* node : {&one, &other}) {
      EXPECT_EQ(seen(*node)->base_count(song), (core::BaseCount{song, 12, 2, kNow - 1h}));
      EXPECT_EQ(seen(*node)->of(album).plays, 10U);
    }
  }
}

TEST_F(PlayCounts, ImplausibleValuesAreClampedOrLeftOut) {
  ASSERT_TRUE(add_counts(one, {{song, UINT32_MAX, 0, kNow + 24h}, {second, 2, 5, core::WallTime(1ms)}}));
  EXPECT_EQ(seen(one)->base_count(song), (core::BaseCount{song, core::kBasePlaysMax, 0, std::nullopt}));
  EXPECT_EQ(seen(one)->base_count(second), (core::BaseCount{second, 2, 2, std::nullopt}));
}

TEST_F(PlayCounts, AScrobbleDoesNotReadTheEarlierPlaysOfABusyMonth) {
  ASSERT_TRUE(play(one, many_plays(15'000, 1h)));
  ASSERT_TRUE(play(one, {{song, kNow - 1s}}));
  int lookups = 0;
  library.refuse = [&](std::string_view) {
    ++lookups;
    return std::nullopt;
  };
  one.fields_read = 0;
  ASSERT_TRUE(play(one, {{song, kNow}}));
  EXPECT_LT(one.fields_read, 10U);
  EXPECT_EQ(lookups, 1);  // that the song exists
  EXPECT_EQ(seen(one)->of(album).plays, 15'002U);
}

TEST_F(PlayCounts, APlayCountsOnceWhicheverSegmentsHaveIt) {
  ASSERT_TRUE(play(one, many_plays(kSegmentPlays, 1h)));
  const std::vector<core::Play> late{{second, kNow - 2h}, {song, kNow}};
  // For `other`, which is cut off, the first segment is not full.
  for (auto* node : {&one, &other}) ASSERT_TRUE(play(*node, late));
  synchronise();
  for (auto* node : {&one, &other}) ASSERT_TRUE(play(*node, many_plays(kSegmentPlays, 1h)));
  synchronise();
  for (auto* node : {&one, &other}) {
    const auto annotations = seen(*node);
    EXPECT_EQ(annotations->play_count(), kSegmentPlays + 2);
    EXPECT_EQ(annotations->of(item).plays, kSegmentPlays + 1);
    EXPECT_EQ(annotations->of(album).plays, kSegmentPlays + 2);
    for (const auto& listed : annotations->all()) EXPECT_EQ(listed.annotation, annotations->of(listed.item));
    const auto history = annotations->history(0, SIZE_MAX);
    ASSERT_EQ(history.size(), kSegmentPlays + 2);
    EXPECT_EQ(history.front(), late.back());
    EXPECT_EQ(annotations->history(kSegmentPlays + 1, 5), std::vector{late.front()});
  }
}

TEST_F(PlayCounts, TheLimitOfAMonthCoversAllItsSegments) {
  ASSERT_TRUE(play(one, many_plays(15'000, 2h)));
  ASSERT_TRUE(play(one, many_plays(1'000, 1h)));
  EXPECT_EQ(play(one, {{song, kNow}}).error().code, core::Errc::kTooLarge);
  EXPECT_TRUE(play(one, many_plays(1, 1h)));  // a retry
}

TEST_F(PlayCounts, ErasingAnAccountCoversSegmentsAndBaseCounts) {
  ASSERT_TRUE(play(one, many_plays(kSegmentPlays, 1h)));
  ASSERT_TRUE(play(one, {{song, kNow}}));
  ASSERT_TRUE(add_counts(one, {{song, 5}}));
  const ErasedAccounts erased({ana.key()}), unrelated({"ben"});
  ASSERT_EQ(one.copies.size(), 4U);
  for (const auto& [name, document] : one.copies) {
    EXPECT_TRUE(erased.owns(documents::document_id(name), document)) << name;
    EXPECT_FALSE(unrelated.owns(documents::document_id(name), document)) << name;
  }
}

class PlayTransfer : public PlayCounts {
 protected:
  core::Result<void> transfer(Replica& node) {
    const auto current = complete(node.listeners.current_annotations(ana, true, kNoDeadline)).value();
    const std::map<core::SongId, core::SongId> successors{{song, heir}};
    return complete(
        transfer_plays({node.listeners, node, library, clock}, ana, *current, successors, kNoDeadline));
  }

  const core::SongId heir = library.add("Heir", {});
};

TEST_F(PlayTransfer, CountsEachPlayOnceWhereverItIsInterruptedAndWhoeverRepeatsIt) {
  ASSERT_TRUE(play(one, many_plays(500, 1h)));
  ASSERT_TRUE(play(one, {{song, kNow}, {song, kNow - 2400h}, {heir, kNow - 1s}}));
  ASSERT_TRUE(add_counts(one, {{song, 42, 2}}));
  const auto before = one.copies;
  bool finished = false;
  for (std::size_t edits = 0; !finished && edits < 20; ++edits) {
    one.copies = other.copies = before;
    clock.instant += 1min;
    one.edits_left = edits;
    finished = transfer(one).has_value();
    one.edits_left = SIZE_MAX;
    ASSERT_TRUE(transfer(one));
    clock.instant += 1min;
    EXPECT_EQ(seen(one)->of(core::ItemRef::of(heir)).plays, 543U) << edits;
    ASSERT_TRUE(transfer(other));
    synchronise();
    EXPECT_EQ(seen(one)->of(core::ItemRef::of(heir)).plays, 543U) << edits;
    EXPECT_EQ(seen(one)->of(item).plays, 0U) << edits;
    EXPECT_EQ(seen(one)->play_count(), 503U) << edits;
  }
  EXPECT_TRUE(finished);
}

TEST_F(PlayTransfer, UsesNoneOfAMonthsLimit) {
  ASSERT_TRUE(play(one, many_plays(static_cast<int>(core::kPlaysPerMonthMax) - 1, 1h)));
  ASSERT_TRUE(transfer(one));
  EXPECT_TRUE(play(one, {{heir, kNow}}));
  EXPECT_FALSE(play(one, {{heir, kNow - 1s}}));
}

}  // namespace
}  // namespace kadenza::services::listeners
