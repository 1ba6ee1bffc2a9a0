// SPDX-License-Identifier: AGPL-3.0-or-later
// A burning house and sleeping laptops, with whole members in virtual time.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "distributed/documents/copies.hpp"
#include "distributed/zones/zones.hpp"
#include "sim/idle.hpp"
#include "sim/library_checks.hpp"
#include "sim/library_world.hpp"

namespace kadenza::sim {
namespace {

using namespace std::chrono_literals;

/// A cluster with songs and documents. The hosts from `first_of_group` on are the house, or the laptops.
class Club {
 public:
  static constexpr std::size_t kSongBytes = 1000;

  Club(std::uint64_t seed, const LibraryOptions& options, std::size_t first_of_group) : world(seed, options) {
    for (auto& host : world.hosts()) (others.size() < first_of_group ? others : group).push_back(&host);
  }

  bool comes_true(core::Duration limit, const std::function<bool()>& condition) {
    for (const auto end = world.now() + limit; world.now() < end && !condition();) world.run_for(1s);
    return condition();
  }

  template <class T>
  core::Result<T> await(std::function<core::Task<core::Result<T>>()> body) {
    const auto result = std::make_shared<std::optional<core::Result<T>>>();
    world.spawn([result, body]() -> core::Task<void> { *result = co_await body(); });
    while (!result->has_value()) world.engine().run_for(20ms);
    return std::move(**result);
  }

  /// Uploads so many songs, and writes as many documents.
  void add(std::size_t count, LibraryHost& through, std::size_t bytes = kSongBytes) {
    auto* process = through.running();
    for (std::size_t i = 0; i < count; ++i) {
      const auto name = "Number " + std::to_string(songs.size());
      const auto uploaded = await<core::UploadOutcome>([&] {
        return process->upload(pretended_audio(name, "Somebody", "", 0, bytes), world.now() + 30s, {});
      });
      ASSERT_TRUE(uploaded) << uploaded.error().detail;
      songs.push_back(uploaded->song);
      documents.push_back(distributed::documents::document_id(name));
      write(documents.back(), "starred", through);
    }
  }

  void write(const core::DocumentId& id, const std::string& field, LibraryHost& through) {
    const auto change = [field](auto& document, const auto& next) -> core::Result<void> {
      document.fields.put(field, "yes", next());
      return {};
    };
    const auto written = await<Seen>(
        [&] { return through.running()->member().documents().edit(id, change, world.now() + 30s); });
    ASSERT_TRUE(written) << written.error().detail;
  }

  std::size_t unplayable(LibraryHost& through) {
    return static_cast<std::size_t>(std::ranges::count_if(songs, [&](const core::Song& song) {
      return await<std::size_t>([&] { return play(*through.running(), song); }).value_or(0) != song.size;
    }));
  }

  /// The documents in which a read does not find the field.
  std::size_t unreadable(LibraryHost& through, const std::string& field = "starred") {
    return static_cast<std::size_t>(std::ranges::count_if(documents, [&](const core::DocumentId& id) {
      const auto seen =
          await<Seen>([&] { return through.running()->member().documents().get(id, world.now() + 30s); });
      return !seen || seen->document.fields.find(field) == nullptr;
    }));
  }

  /// The songs of which none of `others` has a copy.
  std::size_t songs_only_in_group() const {
    return static_cast<std::size_t>(std::ranges::count_if(songs, [this](const core::Song& song) {
      return std::ranges::none_of(others,
                                  [&](const LibraryHost* host) { return host->disk.intact(song.id); });
    }));
  }
  std::size_t documents_only_in_group() const {
    return static_cast<std::size_t>(std::ranges::count_if(documents, [this](const core::DocumentId& id) {
      return std::ranges::none_of(
          others, [&](const LibraryHost* host) { return host->documents.states().contains(id); });
    }));
  }
  bool is_spread() const { return songs_only_in_group() + documents_only_in_group() == 0; }

  /// Of songs and of documents, on all disks.
  std::size_t copies() const {
    std::size_t sum = 0;
    for (const auto& host : world.hosts()) sum += host.disk.ids().size() + host.documents.states().size();
    return sum;
  }
  /// Copies that the running hosts have made or dropped.
  std::uint64_t moves() {
    std::uint64_t sum = 0;
    for (auto* host : world.running()) {
      const auto state = host->running()->member().repair_state();
      sum += state.songs_copied + state.handed_over + state.documents.merged + state.documents.handed_over;
    }
    return sum;
  }
  std::uint64_t bytes_called() {
    std::uint64_t sum = 0;
    for (const auto& [path, traffic] : world.peer_network().traffic()) sum += traffic.bytes;
    return sum;
  }

  void switch_group_off() {
    for (auto* host : group) {
      world.crash(*host);
      world.network().set_up(host->address, false);
    }
  }
  void switch_group_on() {
    for (auto* host : group) {
      world.network().set_up(host->address, true);
      world.start(*host);
    }
  }

  LibraryWorld world;
  std::vector<LibraryHost*> others, group;
  std::vector<core::Song> songs;
  std::vector<core::DocumentId> documents;

 private:
  using Seen = distributed::documents::Documents::Seen;

  core::Task<core::Result<std::size_t>> play(MemberProcess& process, core::Song song) {
    const auto deadline = world.now() + 30s;
    const core::ByteRange whole{0, song.size};
    KADENZA_CO_TRY(const auto stream, co_await process.open(song.id, song.audio, whole, deadline));
    std::vector<std::uint8_t> bytes(song.size);
    co_return co_await stream->read(bytes, deadline);
  }
};

/// Three hosts of 1 TB behind one router, and five of 10 GB elsewhere.
class House : public ::testing::Test, public Club {
 protected:
  static constexpr std::size_t kSongs = 40;

  House() : Club(1, {.hosts = 8, .house = 3, .large_house = true}, 5) {}

  void fill() {
    world.form();
    add(kSongs, *group[0]);
    world.run_for(3min);
  }
  LibraryHost& fullest_other() {
    return **std::ranges::max_element(others, {},
                                      [](const LibraryHost* host) { return host->disk.ids().size(); });
  }
  void TearDown() override { EXPECT_EQ(world.violations(), std::vector<std::string>()); }
};

TEST_F(House, BurnsDownAndNothingIsLost) {
  fill();
  EXPECT_EQ(what_is_missing(world), std::nullopt);
  for (const auto& id : documents) write(id, "last", *group[1]);
  world.run_for(1s);
  switch_group_off();
  EXPECT_EQ(unplayable(*others[0]), 0U);
  EXPECT_EQ(unreadable(*others[1], "last"), 0U);

  const auto is_repaired = [this](const core::Song& song) {
    return std::ranges::count_if(others, [&](const auto* host) { return host->disk.intact(song.id); }) >= 3;
  };
  EXPECT_TRUE(comes_true(5min, [&] { return std::ranges::all_of(songs, is_repaired); }));
  EXPECT_EQ(unreadable(*others[2], "last"), 0U);
}

TEST_F(House, ExtraReplicasWaitForAnUpgradeWhichDeletesNothing) {
  const auto marks = std::exchange(group[2]->marks, std::nullopt);
  fill();
  ASSERT_GT(songs_only_in_group(), kSongs / 2);
  ASSERT_GT(documents_only_in_group(), kSongs / 2);
  const auto moved = moves();
  world.run_for(5min);
  EXPECT_EQ(moves(), moved);

  const auto expected = copies() + songs_only_in_group() + documents_only_in_group();
  world.crash(*group[2]);
  group[2]->marks = marks;
  world.start(*group[2]);
  world.run_for(5min);
  EXPECT_TRUE(is_spread());
  EXPECT_EQ(copies(), expected);
}

TEST_F(House, ExtraReplicasOutlastAChangeOfAddressByWeeks) {
  fill();
  const auto before = copies();
  const auto moved = moves();
  for (auto* host : group) {
    host->marks->addresses = {"a new address"};
    world.run_for(3min);
  }
  group[0]->marks->addresses = {"another house"};
  world.run_for(1min);
  world.skip(distributed::zones::kSiteMemory - 24h);
  world.run_for(5min);
  EXPECT_EQ(copies(), before);
  EXPECT_EQ(moves(), moved);

  world.skip(48h);
  EXPECT_TRUE(comes_true(10min, [&] { return copies() < before && !what_is_missing(world); }));
}

TEST_F(House, ADrainWaitsForTheNextNodeElsewhere) {
  fill();
  auto& leaving = fullest_other();
  std::erase(others, &leaving);
  ASSERT_FALSE(is_spread());
  auto& member = leaving.running()->member();
  member.leave();
  for (const auto end = world.now() + 5min; !member.repair_state().departure->done; world.run_for(10ms))
    ASSERT_LT(world.now(), end);
  EXPECT_TRUE(is_spread());
}

TEST_F(House, ADrainWaitsUntilAFullNodeElsewhereHasRoom) {
  for (std::size_t i = 1; i < others.size(); ++i) others[i]->disk.capacity = 3 * kSongBytes;
  fill();
  auto& member = others[0]->running()->member();
  std::erase(others, others[0]);
  const auto departure = [&member] { return *member.repair_state().departure; };
  member.leave();
  ASSERT_TRUE(comes_true(5min, [&] { return departure().leaves_one_zone; }));
  EXPECT_FALSE(comes_true(5min, [&] { return departure().done; }));
  EXPECT_EQ(departure().songs_in_one_zone, songs_only_in_group());

  others[0]->disk.capacity = UINT64_MAX;
  EXPECT_TRUE(comes_true(5min, [&] { return departure().done; }));
  EXPECT_TRUE(is_spread());
}

TEST(LastNodeElsewhere, WaitsWithItsDocumentsUntilOneZoneIsAllowed) {
  Club club(1, {.hosts = 4, .house = 3}, 1);
  club.world.form();
  club.write(distributed::documents::document_id("favorites"), "starred", *club.group[0]);
  club.world.run_for(3min);
  auto& member = club.others[0]->running()->member();
  member.leave();
  EXPECT_FALSE(club.comes_true(5min, [&] { return member.repair_state().departure->done; }));
  EXPECT_TRUE(member.repair_state().departure->leaves_one_zone);
  member.allow_one_zone();
  EXPECT_TRUE(member.repair_state().departure->done);
}

TEST_F(House, ExtraReplicasKeepToThePauseAndTheRateOfTheUplinks) {
  constexpr std::uint64_t kRate = 10'000, kBytes = 100'000;
  const auto limit = [this](const distributed::transfer::UplinkPolicy& policy) {
    for (auto* host : group) host->running()->member().holder().uplink().set(policy);
  };
  const auto marks = std::exchange(group[2]->marks, std::nullopt);  // so that there are none yet
  world.form();
  add(kSongs, *group[0], kBytes);
  world.run_for(3min);
  const auto lacking = songs_only_in_group();
  ASSERT_GT(lacking, kSongs / 2);

  world.crash(*group[2]);
  group[2]->marks = marks;
  world.start(*group[2]);
  limit({.paused_since = core::WallTime()});
  world.run_for(5min);
  EXPECT_EQ(songs_only_in_group(), lacking);

  limit({.rate = kRate});
  for (std::uint64_t elapsed_s = 1; songs_only_in_group() > 0; ++elapsed_s) {
    ASSERT_LT(elapsed_s, 900U);
    world.run_for(1s);
    ASSERT_LE((lacking - songs_only_in_group()) * kBytes, group.size() * kRate * elapsed_s + kBytes);
  }
}

TEST_F(House, AFullNodePassesItsExtraReplicasOn) {
  for (std::size_t i = 1; i < others.size(); ++i) others[i]->disk.capacity = 3 * kSongBytes;
  fill();
  EXPECT_TRUE(is_spread());
  const auto moved = moves();
  world.run_for(10min);
  EXPECT_EQ(moves(), moved);
  EXPECT_TRUE(is_spread());
}

TEST_F(House, WithoutRoomElsewhereDocumentsAreStillCopiedAndTheClusterRests) {
  for (auto* host : others) host->disk.capacity = 5 * kSongBytes;
  fill();
  EXPECT_GT(songs_only_in_group(), 0U);
  EXPECT_EQ(documents_only_in_group(), 0U);
  for (auto* host : others) EXPECT_FALSE(host->running()->member().has_room_for_extras());
  const auto moved = moves();
  world.run_for(10min);
  EXPECT_EQ(moves(), moved);
  for (auto* host : world.running()) {
    EXPECT_EQ(host->running()->member().repair_state().under_replicated, 0U);
  }

  others[0]->disk.capacity = UINT64_MAX;
  EXPECT_TRUE(comes_true(5min, [&] { return is_spread(); }));
}

TEST(NodeWithoutASite, ThatJoinsTheHouseCostsNoExtraReplica) {
  Club club(1, {.hosts = 9, .late_hosts = 1, .house = 4, .large_house = true}, 5);
  auto& world = club.world;
  world.form();
  club.add(40, *club.group[0]);
  world.run_for(3min);
  ASSERT_TRUE(club.is_spread());

  auto& joiner = *club.group.back();
  joiner.marks.reset();
  world.spawn([&]() -> core::Task<void> { (void)co_await world.enrol(joiner); });
  ASSERT_TRUE(club.comes_true(1min, [&] { return joiner.member; }));
  world.start(joiner);
  EXPECT_FALSE(club.comes_true(10min, [&] { return !club.is_spread(); }));
  EXPECT_GT(joiner.disk.ids().size(), 20U);
  const auto moved = club.moves();
  world.run_for(5min);
  EXPECT_EQ(club.moves(), moved);
  EXPECT_EQ(world.violations(), std::vector<std::string>());
}

TEST(OneZone, HasNoExtraReplicas) {
  Club club(1, {.hosts = 6, .house = 6}, 0);
  club.world.form();
  club.add(20, *club.group[0]);
  club.world.run_for(5min);
  EXPECT_EQ(club.copies(), 2 * 20 * 3U);
}

TEST(Laptops, SixOfTwelveSleepAndAfterTheFirstNightEverythingPlays) {
  Club club(1, {.hosts = 12, .grace = 2min, .compare = 60s, .promise = 8min}, 6);
  auto& world = club.world;
  world.form();
  club.add(50, *club.group[0]);
  world.run_for(3min);
  ASSERT_GT(club.songs_only_in_group(), 0U);
  club.switch_group_off();
  world.run_for(5min);
  for (std::size_t day = 1; day <= 2; ++day) {
    world.skip(13h);
    club.switch_group_on();
    world.run_for(3min);
    club.add(40, *club.group[day]);
    world.run_for(1min);
    club.switch_group_off();
    EXPECT_EQ(club.unplayable(*club.others[day]), 0U) << "in the evening of day " << day;
    EXPECT_EQ(club.unreadable(*club.others[day]), 0U) << "in the evening of day " << day;
    world.run_for(5min);
    EXPECT_EQ(club.unplayable(*club.others[0]), 0U) << "in the night after day " << day;
    EXPECT_EQ(club.unreadable(*club.others[0]), 0U) << "in the night after day " << day;
  }
  const auto& directory = club.others[0]->running()->member().directory();
  EXPECT_EQ(directory.site_of(club.group[0]->id).absence, distributed::placement::Absence::kOften);
  EXPECT_EQ(directory.site_of(club.others[1]->id).absence, distributed::placement::Absence::kNever);
  EXPECT_EQ(world.violations(), std::vector<std::string>());
}

TEST(FiftyNodesWithAHouse, IdleWithinTheirBudget) {
  auto options = production_options(50);
  options.house = 10;
  options.large_house = true;
  Club club(1, options, 40);
  fill_library(club.world, 300);
  club.world.form();
  club.world.run_for(5min);
  ASSERT_GT(club.copies(), 3 * 300U + 150);
  const auto sent = [&club] { return club.bytes_called() + club.world.swarm().traffic().bytes; };
  const auto before = sent();
  club.world.run_for(5min);
  EXPECT_LT((sent() - before) / (50 * 300), 1000U);
}

}  // namespace
}  // namespace kadenza::sim
