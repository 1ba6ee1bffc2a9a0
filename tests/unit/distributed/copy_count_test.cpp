// SPDX-License-Identifier: AGPL-3.0-or-later
// The count of copies, and what the health report makes of it.
#include "services/library/copy_count.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "core/amendments.hpp"
#include "core/holds.hpp"
#include "core/sha256.hpp"
#include "core/spawn.hpp"
#include "sim/memory_row_store.hpp"

namespace kadenza::services::library {
namespace {

using Nodes = std::vector<std::size_t>;

class CopyCounts : public ::testing::Test {
 protected:
  enum class As { kStored, kReference, kOfflineReference };
  static constexpr core::WallTime kNow{std::chrono::hours(500'000)};

  CopyCounts() {
    for (auto& listed : nodes_) listed.node.counted = true;
  }

  static core::Song song_with(std::string_view bytes) {
    core::Song song{.tags = {.title = "Tone", .artist = "Ana"},
                    .size = 10,
                    .audio = core::sha256(bytes),
                    .first_stored = kNow};
    song.id = song.tags.song_id();
    return song;
  }
  static core::Song folder_hold_on(const core::Song& file) {
    return core::folder_hold({file.id, "music"}, file.audio, file.size);
  }
  static core::Song with(const core::Song& row, std::string_view field, std::string value) {
    const auto amendment = core::next_amendment(row, field, std::move(value), kNow);
    return core::amended(row, std::span(&amendment, 1));
  }

  void give(std::size_t node, const core::Song& row, As as = As::kStored) {
    const auto add = [fingerprint = copy_fingerprint(row)](Inventory& list) {
      list.insert(std::ranges::lower_bound(list, fingerprint), fingerprint);
    };
    add(nodes_[node].copies);
    if (as != As::kStored) add(nodes_[node].by_reference);
    if (as == As::kOfflineReference) add(nodes_[node].offline);
  }

  core::LibraryHealth health(const std::vector<core::Song>& rows,
                             const std::vector<core::Song>& meanwhile = {}) {
    sim::MemoryRowStore store("rows");
    store.take(rows);
    const ListNodes list = [&]() -> core::Task<std::vector<NodeInventory>> {
      store.take(meanwhile);
      co_return nodes_;
    };
    boost::asio::io_context io;
    auto result = core::spawn_future(io.get_executor(), check_health(store, 3, list, io.get_executor()));
    io.run();
    return result.get().value();
  }

  std::vector<NodeInventory> nodes_{3};
  const core::Song song_ = song_with("played");
  const core::Song alternate_ = core::song_hold({.song = song_with("another rip")}).song;
};

TEST_F(CopyCounts, AllReferencesAreOneCopyWhichNeitherNodeTakesAway) {
  give(0, song_, As::kReference);
  EXPECT_EQ(count_copies(song_, nodes_).last_holders(), Nodes{0});
  give(1, song_, As::kReference);
  EXPECT_EQ(count_copies(song_, nodes_).readable(), 1U);
  EXPECT_EQ(count_copies(song_, nodes_).last_holders(), Nodes{});
  give(2, song_);
  EXPECT_EQ(count_copies(song_, nodes_).readable(), 2U);
  EXPECT_FALSE(count_copies(song_, nodes_).unreachable);
}

TEST_F(CopyCounts, AFileOnADeadDiskIsNoSecondCopy) {
  give(0, song_, As::kOfflineReference);
  EXPECT_EQ(health({song_}).unavailable.count, 1U);
  EXPECT_EQ(health({song_}).nodes[0].unreadable_only_here, 1U);
  give(1, song_);
  const auto report = health({song_});
  EXPECT_EQ(report.by_copies[1], 1U);
  EXPECT_EQ(report.nodes[0].only_here.count + report.nodes[0].unreadable_only_here, 0U);
  EXPECT_EQ(report.nodes[1].only_here.count, 1U);
}

TEST_F(CopyCounts, NothingIsLostWhileANodeWithoutReplicasSleeps) {
  auto report = health({song_, alternate_});
  EXPECT_EQ(report.lost.count, 1U);
  ASSERT_EQ(report.lost_files.count, 1U);
  EXPECT_EQ(report.lost_files.files[0].song, song_.id);
  nodes_[2].node.stores = nodes_[2].node.counted = false;
  report = health({song_, alternate_});
  EXPECT_EQ(report.lost.count + report.lost_files.count, 0U);
  EXPECT_EQ(report.unavailable.count, 1U);
  EXPECT_EQ(report.unavailable_files.count, 1U);
  EXPECT_EQ(report.nodes[2].only_here.count, 1U);
  EXPECT_EQ(report.nodes[2].files_only_here, 1U);
}

TEST_F(CopyCounts, AFileThatIsRetaggedDuringTheCountIsNotLost) {
  auto retagged = song_with("other tags");
  retagged.generation = 1;
  const auto hold = folder_hold_on(song_);
  const auto report = health({song_, hold, alternate_}, {retagged, core::with_missing(hold, true, kNow)});
  EXPECT_EQ(report.lost.count, 0U);
  ASSERT_EQ(report.lost_files.count, 1U);
  EXPECT_EQ(report.lost_files.files[0].hash, alternate_.audio);
}

TEST_F(CopyCounts, AFileCountsOnceWhateverNamesIt) {
  const std::vector rows{song_, folder_hold_on(song_), alternate_, folder_hold_on(song_with("another rip"))};
  EXPECT_EQ(health(rows).lost.count, 1U);
  EXPECT_EQ(health(rows).lost_files.count, 1U);
  for (const auto& row : rows) give(0, row);
  const auto report = health(rows);
  EXPECT_EQ(report.songs, 1U);
  EXPECT_EQ(report.nodes[0].songs, 1U);
  EXPECT_EQ(report.nodes[0].only_here.count, 1U);
  EXPECT_EQ(report.nodes[0].files_only_here, 1U);
  give(1, alternate_);
  EXPECT_EQ(health(rows).nodes[0].files_only_here, 0U) << "one hold keeps the file for both";
}

TEST_F(CopyCounts, AHoldCanHaveTheLastCopyOfASongsFile) {
  give(1, folder_hold_on(song_));
  EXPECT_EQ(health({song_, folder_hold_on(song_)}).nodes[1].files_only_here, 1U);
}

TEST_F(CopyCounts, OldTagsCountOnlyWhileTheRetaggedFileHasNoCopy) {
  const auto retagged = folder_hold_on(song_);
  const auto hold = core::folder_hold({song_.id, "music"}, alternate_.audio, alternate_.size);
  const core::Release release{.successor = retagged.id, .proof = core::Release::Proof::kSameAudio};
  const auto old = with(hold, core::kReleasedField, core::release_value(hold, release));
  give(0, old);
  EXPECT_EQ(health({old, retagged}).nodes[0].files_only_here, 1U);
  give(1, retagged);
  EXPECT_EQ(health({old, retagged}).nodes[0].files_only_here, 0U);
}

TEST_F(CopyCounts, TheTrashCountsUntilItExpiresButIsNeverLost) {
  const auto released = with(alternate_, core::kReleasedField, core::release_value(alternate_, {}));
  EXPECT_EQ(health({released}).lost_files.count, 0U);
  give(0, released);
  EXPECT_EQ(health({released}).nodes[0].files_only_here, 1U);
  const auto expired = with(released, core::kExpiredField, core::retention_of(released));
  EXPECT_EQ(health({expired}).nodes[0].files_only_here, 0U);

  nodes_[2].node.counted = false;
  const auto report = health({with(song_, core::kRemovedField, "1")});
  EXPECT_EQ(report.songs + report.unavailable.count, 0U);
  EXPECT_EQ(report.nodes[2].only_here.count, 1U);
}

TEST_F(CopyCounts, AFileThatItsOwnerDeletedIsNotLost) {
  EXPECT_EQ(health({core::with_missing(folder_hold_on(song_), true, kNow)}).lost_files.count, 0U);
}

}  // namespace
}  // namespace kadenza::services::library
