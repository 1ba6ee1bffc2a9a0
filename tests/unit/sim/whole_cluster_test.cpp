// SPDX-License-Identifier: AGPL-3.0-or-later
// Whole members on the real Kademlia, in virtual time.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "distributed/cluster/quorum_change.hpp"
#include "sim/idle.hpp"
#include "sim/library_clients.hpp"
#include "sim/library_world.hpp"

namespace kadenza::sim {
namespace {

namespace cluster = distributed::cluster;
using namespace std::chrono_literals;

/// With production's periods.
LibraryOptions calm(std::uint32_t hosts) {
  return {.hosts = hosts, .grace = 15min, .compare = 60s, .promise = 1h};
}

bool comes_true(LibraryWorld& world, core::Duration limit, const std::function<bool()>& condition) {
  for (const auto end = world.now() + limit; world.now() < end && !condition();) world.run_for(100ms);
  return condition();
}

core::Result<core::UploadOutcome> try_upload(LibraryWorld& world, LibraryHost& through, int number) {
  const auto outcome = std::make_shared<std::optional<core::Result<core::UploadOutcome>>>();
  const auto audio = pretended_audio("Song " + std::to_string(number), "Somebody", "", 0, 1000);
  world.spawn(
      [outcome, audio, process = through.running(), deadline = world.now() + 30s]() -> core::Task<void> {
        core::TagOverrides none;
        *outcome = co_await process->upload(audio, deadline, std::move(none));
      });
  EXPECT_TRUE(comes_true(world, 1min, [&] { return outcome->has_value(); }));
  return outcome->value_or(core::fail(core::Errc::kDeadlineExceeded));
}

std::vector<core::Song> upload_songs(LibraryWorld& world, LibraryHost& through, int first, int count) {
  std::vector<core::Song> songs;
  for (int number = first; number < first + count; ++number) {
    const auto outcome = try_upload(world, through, number);
    EXPECT_TRUE(outcome) << outcome.error().detail;
    if (outcome) songs.push_back(outcome->song);
  }
  return songs;
}

bool have_copies(LibraryWorld& world, const std::vector<core::Song>& songs, std::size_t copies) {
  return std::ranges::all_of(songs,
                             [&](const core::Song& song) { return world.intact_copies(song) == copies; });
}

std::uint64_t songs_copied(LibraryWorld& world) {
  std::uint64_t copied = 0;
  for (auto* host : world.running()) copied += host->running()->member().repair_state().songs_copied;
  return copied;
}

bool is_changing(LibraryWorld& world) {
  return std::ranges::any_of(world.running(), [&](const LibraryHost* host) {
    return host->running()->member().settings() != world.options().settings;
  });
}

TEST(WholeCluster, IdleCostGrowsWithTheLogarithmOfItsSize) {
  const auto small = measure_idle({.nodes = 12, .songs = 50, .lasting = 5min});
  const auto large = measure_idle({.nodes = 48, .songs = 50, .lasting = 5min});
  EXPECT_LT(large.all.calls_per_second, 1.6 * small.all.calls_per_second);
  EXPECT_LT(large.datagram_bytes_per_second, 600);
  EXPECT_LT(large.all.bytes_per_second, 300);
  EXPECT_LT(large.callees, 9);
}

TEST(WholeCluster, RowsAndDeltasReachEveryNodeThroughNeighbours) {
  auto options = calm(40);
  options.laptops = 3;
  LibraryWorld world(1, options);
  world.form();
  world.run_for(30s);
  for (int number = 0; number < 5; ++number) {
    const auto song = upload_songs(world, world.hosts()[static_cast<std::size_t>(number)], number, 1).at(0);
    const auto has_row = [&](const LibraryHost& host) { return host.rows.has(song); };
    EXPECT_TRUE(comes_true(world, 2s, [&] { return std::ranges::all_of(world.hosts(), has_row); })) << number;
  }

  auto& writer = world.hosts()[7].running()->enrolled();
  ASSERT_TRUE(writer.document().write(cluster::put_web_authority(writer.document().self(), {})));
  EXPECT_LT(writer.exchange().neighbours().size(), 10U);
  world.spawn([&writer] { return writer.exchange().spread(); });
  const auto has_delta = [&](const LibraryHost& host) {
    return host.running()->enrolled().document().view()->digest == writer.document().view()->digest;
  };
  EXPECT_TRUE(comes_true(world, 2s, [&] { return std::ranges::all_of(world.hosts(), has_delta); }));
}

TEST(WholeCluster, ALargeClusterNoticesAFailureAndRepairsAfterTheGracePeriod) {
  auto options = calm(24);
  options.grace = 5min;
  LibraryWorld world(2, options);
  world.form();
  const auto songs = upload_songs(world, world.hosts()[0], 0, 30);
  world.run_for(3min);
  auto& lost = *std::ranges::max_element(world.hosts().begin() + 1, world.hosts().end(), {},
                                         [](const LibraryHost& host) { return host.disk.ids().size(); });
  const auto copied = songs_copied(world) - lost.running()->member().repair_state().songs_copied;
  world.crash(lost);
  world.run_for(options.grace - 10s);
  EXPECT_EQ(songs_copied(world), copied);
  const auto repaired = [&](const core::Song& song) { return world.intact_copies(song, &lost) >= 3; };
  EXPECT_TRUE(comes_true(world, 4min, [&] { return std::ranges::all_of(songs, repaired); }));
}

TEST(WholeCluster, ANodeOfClassZeroUploadsAndStoresNothing) {
  LibraryWorld world(1, {.hosts = 2, .laptops = 1});
  world.form();
  auto& laptop = world.hosts()[1];
  upload_songs(world, laptop, 0, 3);
  world.run_for(1min);
  EXPECT_EQ(world.hosts()[0].disk.ids().size(), 3U);
  EXPECT_TRUE(laptop.disk.ids().empty());
  world.crash(laptop);
  EXPECT_TRUE(try_upload(world, world.hosts()[0], 9)) << "it does not count towards the quorum";
}

TEST(WholeCluster, ANewDiskHasNotCaughtUpWithANodeThatHadForgottenIt) {
  std::optional<LibraryClients> clients;  // outlives the world
  LibraryWorld world(1, {.hosts = 2});
  world.form();
  clients.emplace(world).prepare();
  auto& host = world.hosts()[0];
  for (int attempt = 0; attempt < 5; ++attempt) {
    world.crash(host);
    ASSERT_TRUE(world.replace_disk(host));
    world.run_for(3min);
    world.start(host);
    const auto& copies = host.running()->member().document_copies();
    ASSERT_TRUE(comes_true(world, 2min, [&] { return !copies.catch_up().with.empty(); }));
    EXPECT_EQ(host.documents.states().size(), world.hosts()[1].documents.states().size());
  }
}

class Nights : public ::testing::Test {
 protected:
  Nights() {
    world.form();
    songs = upload_songs(world, world.hosts()[0], 0, 30);
    world.run_for(3min);
  }

  /// Returns how many songs the others copied meanwhile.
  std::uint64_t night_and_day() {
    world.crash(laptop);
    const auto before = songs_copied(world);
    world.run_for(2min);
    const auto copied = songs_copied(world) - before;
    world.start(laptop);
    world.run_for(4min);
    return copied;
  }

  LibraryWorld world{1, {.hosts = 5}};
  LibraryHost& laptop = world.hosts()[4];
  std::vector<core::Song> songs;
};

TEST_F(Nights, ARepeatedAbsenceMovesOnlyNewSongs) {
  const auto share = laptop.disk.ids().size();
  ASSERT_GT(share, 0U);
  EXPECT_EQ(night_and_day(), share);
  EXPECT_EQ(night_and_day(), 0U);
  upload_songs(world, laptop, 100, 10);
  world.run_for(3min);
  const auto added = laptop.disk.ids().size() - share;
  EXPECT_EQ(night_and_day(), added);
  EXPECT_TRUE(world.violations().empty());
}

TEST_F(Nights, RetainedCopiesGoWhenSpaceRunsShort) {
  night_and_day();
  ASSERT_FALSE(have_copies(world, songs, 3));
  for (auto& host : world.hosts()) host.disk.capacity = host.disk.used_bytes();
  const auto used = [&] {
    std::uint64_t bytes = 0;
    for (const auto& host : world.hosts()) bytes += host.disk.used_bytes();
    return bytes;
  };
  const auto before = used();
  EXPECT_TRUE(comes_true(world, 4min, [&] { return used() < before; }));
  EXPECT_TRUE(world.violations().empty());
}

TEST(WholeCluster, RaisingReplicasEndsOnlyWhenRepairHasFinished) {
  LibraryWorld world(1, {.hosts = 6});
  world.form();
  const auto songs = upload_songs(world, world.hosts()[0], 0, 20);
  world.run_for(3min);
  ASSERT_TRUE(world.change_replication(5, 3));
  const auto anyone_done = [&] {
    return std::ranges::any_of(world.running(), [&](const LibraryHost* host) {
      return host->running()->member().settings() == world.options().settings;
    });
  };
  ASSERT_TRUE(comes_true(world, 5min, anyone_done));
  EXPECT_TRUE(have_copies(world, songs, 5));
}

TEST(WholeCluster, LoweringReplicasDropsNothingWhileAMemberLacksTheSetting) {
  auto options = calm(5);
  options.promise = 80s;
  LibraryWorld world(1, options);
  world.form();
  const auto songs = upload_songs(world, world.hosts()[0], 0, 20);
  ASSERT_TRUE(comes_true(world, 5min, [&] { return have_copies(world, songs, 3); }));
  world.crash(world.hosts()[4]);
  ASSERT_TRUE(world.change_replication(2, 2));
  world.run_for(5min);
  EXPECT_TRUE(have_copies(world, songs, 3));
  EXPECT_TRUE(is_changing(world));

  world.start(world.hosts()[4]);
  EXPECT_TRUE(comes_true(world, 5min, [&] { return !is_changing(world) && have_copies(world, songs, 2); }));
  EXPECT_TRUE(world.violations().empty());
}

}  // namespace
}  // namespace kadenza::sim
