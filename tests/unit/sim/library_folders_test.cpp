// SPDX-License-Identifier: AGPL-3.0-or-later
// The rules by which a file in a library folder counts as a copy, on whole members in virtual time.
#include "sim/library_folders.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/amendments.hpp"
#include "core/holds.hpp"
#include "core/sha256.hpp"

namespace kadenza::sim {
namespace {

using namespace std::chrono_literals;

class FolderCluster : public ::testing::Test {
 protected:
  static constexpr core::Duration kGrace = 5min;

  /// The first `mounts` hosts share one folder.
  void form(std::uint32_t hosts, std::uint32_t replicas, std::size_t mounts = 1, std::uint32_t laptops = 0) {
    LibraryOptions options{
        .hosts = hosts, .laptops = laptops, .retain_surplus = false, .grace = kGrace, .promise = 4min};
    options.settings.replicas = replicas;
    options.settings.write_quorum = std::min(replicas, 2U);
    world_.emplace(1, options);
    folders_.emplace(*world_);
    for (std::size_t i = 0; i < mounts; ++i) host(i).disk.folder = folder_;
    world_->form();
  }
  void TearDown() override { EXPECT_EQ(world_->violations(), std::vector<std::string>()); }

  LibraryHost& host(std::size_t index) { return world_->hosts()[index]; }
  void add_files(std::uint64_t count, std::size_t bytes = 2'000) {
    for (std::uint64_t i = 0; i < count; ++i) folder_->files[std::to_string(i)] = folders_->file(i, 0, bytes);
  }
  bool eventually(core::Duration limit, const std::function<bool()>& condition) {
    for (const auto end = world_->now() + limit; world_->now() < end && !condition();) world_->run_for(500ms);
    return condition();
  }
  template <class T>
  T await(core::Task<T> task) {
    const auto shared = std::make_shared<core::Task<T>>(std::move(task));
    const auto result = std::make_shared<std::optional<T>>();
    world_->spawn([shared, result]() -> core::Task<void> { *result = co_await std::move(*shared); });
    EXPECT_TRUE(eventually(10min, [&] { return result->has_value(); }));
    return result->value();
  }
  void scan(std::size_t index) {
    const auto scanned = await(folders_->scan(host(index)));
    EXPECT_TRUE(scanned) << scanned.error().detail;
  }
  std::vector<core::Song> songs(std::size_t index = 0) {
    std::vector<core::Song> rows;
    for (const auto& [id, row] : host(index).rows.all()) {
      if (!row.attachment) rows.push_back(row);
    }
    return rows;
  }
  void expect_backup() {
    EXPECT_TRUE(eventually(5min, [this] { return !folders_->what_is_missing(); }))
        << *folders_->what_is_missing();
    folders_->check_nothing_lost();
  }
  bool plays(std::size_t index, const core::Song& song) {
    return await(folders_->play(*host(index).running(), song));
  }
  core::Task<std::vector<services::library::NodeInventory>> inventories() {
    std::vector<services::library::NodeInventory> all;
    for (auto& one : world_->hosts()) {
      auto& listed = all.emplace_back();
      listed.node.id = one.running()->member().replicator()->self();
      listed.node.counted = true;
      for (const auto& id : one.disk.ids())
        listed.copies.push_back(services::library::copy_fingerprint(one.disk.record(id)->song));
      std::ranges::sort(listed.copies);
    }
    co_return all;
  }
  std::size_t stored_on(std::size_t index) {
    return static_cast<std::size_t>(
        std::ranges::count_if(host(index).disk.ids(), [&](const core::SongId& id) {
          return host(index).disk.intact(id) && !host(index).disk.record(id)->song.attachment;
        }));
  }

  const std::shared_ptr<MemoryFolder> folder_ = std::make_shared<MemoryFolder>();
  std::optional<LibraryFolders> folders_;  // outlives the world, whose coroutines refer to it
  std::optional<LibraryWorld> world_;
};

TEST_F(FolderCluster, AScanNeedsNoQuorumAndIsBackedUpWithoutACopyAtTheSource) {
  form(2, 3);
  world_->crash(host(1));
  add_files(8);
  scan(0);
  ASSERT_EQ(songs().size(), 8U);
  EXPECT_EQ(songs().front().source, host(0).id);
  world_->start(host(1));
  expect_backup();
  EXPECT_EQ(stored_on(1), 8U);
  EXPECT_EQ(host(0).disk.used_bytes(), 0U);
}

TEST_F(FolderCluster, HandoffKeepsTheReferencesOfANodeThatIsNoReplica) {
  form(5, 2);
  add_files(12);
  scan(0);
  expect_backup();
  world_->run_for(6min);
  EXPECT_EQ(host(0).disk.songs(), 24U) << "each song and its hold";
  EXPECT_EQ(stored_on(0), 0U);
  EXPECT_EQ(host(0).running()->member().repair_state().surplus, 0U);
}

TEST_F(FolderCluster, AFolderOnANodeThatStoresNothingPlaysBeforeItsBackup) {
  form(3, 3, 2, 1);
  for (const std::size_t replica : {0, 2}) host(replica).disk.capacity = 0;
  add_files(2);
  scan(1);
  ASSERT_TRUE(eventually(5s, [this] { return songs(2).size() == 2; }));
  EXPECT_TRUE(plays(2, songs(2).front()));
  for (const std::size_t replica : {0, 2}) host(replica).disk.capacity = UINT64_MAX;
  EXPECT_TRUE(eventually(5min, [this] { return stored_on(0) == 2 && stored_on(2) == 2; }));
}

TEST_F(FolderCluster, AMountOfTheSameFolderIsNoBackup) {
  form(2, 2, 2);
  add_files(6);
  scan(0);
  scan(1);
  expect_backup();
  EXPECT_TRUE(eventually(5min, [this] { return stored_on(0) + stored_on(1) == 12; }))
      << "each node stores the holds of the other one's folder";
  folder_->files.clear();
  scan(0);
  scan(1);
  expect_backup();
  EXPECT_EQ(stored_on(0) + stored_on(1), 12U);
}

TEST_F(FolderCluster, AFileThatAWrongClockDatedCanBeScannedElsewhere) {
  form(2, 2, 2);
  host(1).disk.capacity = 0;  // so that the scan stores the record, and not repair
  add_files(1);
  world_->set_clock(host(0), 48h);
  scan(0);
  world_->set_clocks_right();
  ASSERT_TRUE(eventually(5s, [this] { return songs(1).size() == 1; }));
  scan(1);
  EXPECT_TRUE(host(1).disk.by_reference(songs(1).front().id));
}

TEST_F(FolderCluster, AnotherNodesFileIsBackedUpWhenTheSourcesCannotBeRead) {
  form(3, 2, 2);
  add_files(4);
  host(1).disk.folder = std::make_shared<MemoryFolder>(*folder_);
  scan(0);
  folder_->offline = true;
  ASSERT_TRUE(eventually(5s, [this] { return songs(1).size() == 4; }));
  scan(1);
  const auto is_stored = [this](const core::Song& song) { return folders_->stored_copies(song) > 0; };
  EXPECT_TRUE(eventually(2 * kGrace, [&] { return std::ranges::all_of(songs(), is_stored); }));
}

TEST_F(FolderCluster, WithOneReplicaTheFileDoesNotCountAndAnotherNodeStoresIt) {
  form(2, 1);
  add_files(10);
  scan(0);
  expect_backup();
  world_->run_for(6min);
  EXPECT_EQ(stored_on(1), 10U);
  EXPECT_EQ(stored_on(0), 0U);
}

TEST_F(FolderCluster, AnOfflineFolderIsReplacedOnlyAfterTheGracePeriod) {
  form(2, 2);
  add_files(3);
  scan(0);
  expect_backup();
  folder_->offline = true;
  EXPECT_TRUE(plays(0, songs().front()));
  world_->run_for(kGrace - 1min);
  EXPECT_EQ(stored_on(0), 0U);
  ASSERT_TRUE(eventually(5min, [this] { return stored_on(0) == 3; }));
  EXPECT_FALSE(songs().front().missing);

  std::vector<services::library::FileSong> files;
  for (const auto& song : songs()) files.push_back({song.id, song.audio});
  const auto replicator = host(0).running()->member().replicator();
  const auto referenced_songs = services::library::make_referenced_songs(replicator->editing(), replicator,
                                                                         [this] { return inventories(); });
  EXPECT_EQ(await(referenced_songs->release_duplicates(files, "", false))->kept, 3U);
  folder_->offline = false;
  EXPECT_EQ(await(referenced_songs->release_duplicates(files, "", false))->files.size(), 3U);
  world_->run_for(3min);
  EXPECT_EQ(stored_on(0), 0U);
}

TEST_F(FolderCluster, ARetagReplacesTheBackupAndTheFoldersHoldKeepsTheOldFile) {
  form(3, 3);
  add_files(1);
  scan(0);
  expect_backup();
  folder_->files["0"] = folders_->file(0, 1, 2'000);
  scan(0);
  expect_backup();
  ASSERT_EQ(songs().size(), 1U);
  EXPECT_EQ(songs().front().generation, 1U);
  EXPECT_EQ(folders_->stored_copies(songs().front()), 2U);
  const auto old = host(0).rows.rows_with(core::sha256(folders_->file(0, 0, 2'000)));
  ASSERT_EQ(old.size(), 1U);
  EXPECT_EQ(core::release_of(old.front()).value().cause, core::Release::Cause::kOverwritten);
  world_->run_for(5min);
  EXPECT_EQ(folders_->stored_copies(old.front()), 2U);
  EXPECT_FALSE(host(0).disk.holds(old.front().id));
  EXPECT_EQ(stored_on(0), 0U);
}

TEST_F(FolderCluster, ARetaggedFileThatIsDeletedBeforeItsBackupLeavesThePreviousOne) {
  form(3, 3);
  add_files(1);
  scan(0);
  expect_backup();
  const auto first = songs().front();
  folder_->files["0"] = folders_->file(0, 1, 2'000);
  scan(0);
  ASSERT_NE(songs().front().audio, first.audio);
  ASSERT_EQ(folders_->stored_copies(songs().front()), 0U);
  folder_->files.clear();
  scan(0);
  expect_backup();
  const auto now = host(0).rows.row(first.id);
  EXPECT_EQ(now->audio, first.audio);
  EXPECT_FALSE(now->missing);
}

TEST_F(FolderCluster, ALateWriteAboutAnEarlierFileDoesNotRestoreTheSource) {
  form(2, 2);
  add_files(1);
  scan(0);
  expect_backup();
  const auto first = songs().front();
  folder_->files["0"] = folders_->file(0, 1, 2'000);
  scan(0);
  expect_backup();
  folder_->files.clear();
  scan(0);
  host(1).rows.take({core::with_source(core::with_source(first, host(1).id), std::nullopt)});
  ASSERT_EQ(songs(1).front().source, host(0).id);
  world_->run_for(1min);
  EXPECT_FALSE(songs(1).front().source);
}

TEST_F(FolderCluster, HandoffKeepsAStoredFileThatAHoldInAnotherPartitionNeeds) {
  form(2, 1);
  add_files(1);
  scan(0);
  expect_backup();
  const auto song = *host(0).disk.record(songs().front().id);
  const auto bytes = std::make_shared<const std::vector<std::uint8_t>>(folder_->files.at("0"));
  const auto store_hold_of = [&](const LibraryHost& replica) {
    auto other = song;
    other.song.source.reset();
    while (world_->order_of(other.song.id).front() != &replica) ++other.song.id.bytes.front();
    const auto hold = std::make_shared<const core::SongRecord>(core::song_hold(other));
    host(0).disk.place(hold, bytes);
    host(0).rows.take({hold->song});
    return hold->song.id;
  };
  const auto needed = store_hold_of(host(0));
  const auto surplus = store_hold_of(host(1));
  world_->crash(host(0));
  world_->start(host(0));
  EXPECT_FALSE(eventually(10min, [&] { return !host(0).disk.intact(needed); }));
  EXPECT_TRUE(host(1).disk.intact(surplus));
}

TEST_F(FolderCluster, APauseOfTheProcessDoesNotCountAsTimeInTheTrash) {
  form(2, 2);
  add_files(1);
  scan(0);
  expect_backup();
  const auto first = songs().front();
  folder_->files["0"] = folders_->file(0, 1, 2'000);
  scan(0);
  expect_backup();
  const auto expired = [&] { return core::is_expired(host(0).rows.rows_with(first.audio).at(0)); };
  world_->engine().skip(std::chrono::days(31));
  EXPECT_FALSE(eventually(25min, expired));
  world_->skip(std::chrono::days(31));
  EXPECT_TRUE(eventually(25min, expired));
}

TEST_F(FolderCluster, ASongIsMissingOnlyOnceEveryMemberHasNoCopy) {
  form(3, 3);
  world_->crash(host(1));
  host(2).disk.capacity = 0;
  add_files(1);
  scan(0);
  folder_->files.clear();
  scan(0);
  world_->run_for(2min);
  EXPECT_FALSE(songs().front().missing) << "the member that is off may have it";
  world_->start(host(1));
  EXPECT_TRUE(eventually(2min, [this] { return songs(2).front().missing; }));
  add_files(1);
  scan(0);
  EXPECT_TRUE(eventually(1min, [this] { return !songs(2).front().missing; }));
}

TEST_F(FolderCluster, ADrainWaitsForTheSongsOfAnOfflineFolder) {
  form(3, 2);
  add_files(2);
  scan(0);
  folder_->offline = true;
  auto& member = host(0).running()->member();
  member.leave();
  world_->run_for(2 * kGrace);
  EXPECT_FALSE(member.repair_state().departure->done);
  folder_->offline = false;
  EXPECT_TRUE(eventually(3min, [&] { return member.repair_state().departure->done; }));
  EXPECT_EQ(stored_on(1) + stored_on(2), 4U);
}

TEST_F(FolderCluster, PlaybackKeepsUpWithTheBackupOverASlowUplink) {
  form(3, 3);
  world_->network().set_line(host(0).address, {.up = 250'000, .down = 2'500'000});
  add_files(24, 500'000);
  scan(0);
  ASSERT_TRUE(eventually(1min, [this] { return stored_on(1) > 0; }));
  const auto all = songs();
  const auto waiting =
      std::ranges::find_if(all, [this](const auto& song) { return folders_->stored_copies(song) == 0; });
  ASSERT_NE(waiting, all.end());
  // 17 reads and a second after each: the reads may take what 500 kbit/s allow.
  const auto began = world_->now();
  EXPECT_TRUE(plays(2, *waiting));
  EXPECT_LT(world_->now() - began, 17s + 8s);
  expect_backup();
}

}  // namespace
}  // namespace kadenza::sim
