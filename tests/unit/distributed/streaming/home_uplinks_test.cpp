// SPDX-License-Identifier: AGPL-3.0-or-later
// Whole nodes in virtual time. A song without a duration counts as one of 1,000 kbit/s.
#include <gtest/gtest.h>

#include "distributed/replication/cache_service.hpp"
#include "distributed/replication/methods.hpp"
#include "distributed/song_holders.hpp"
#include "support/temporary_folder.hpp"
#include "tests/unit/distributed/replication/world.hpp"

namespace kadenza::distributed::replication {
namespace {

constexpr double kKilobit = 125, kSongRate = 1000 * kKilobit;

/// What a player that starts with a second in its buffer has made of a stream.
struct Heard {
  Result<Bytes> audio = Bytes();
  double start = 0, stalled = 0, seconds = 0;
};

class Club {
 public:
  Club(std::size_t listeners, double round_trip_ms, std::size_t seconds = 30)
      : world(3 + listeners, 1, World::Options{.caches = folder.path()}),
        audio(pretended_audio("Hit", "Artist", "Album", 0, seconds * static_cast<std::size_t>(kSongRate))),
        order(world.order(core::song_id("Hit", "Artist", "Album"))) {
    sim::Place place;
    place.x = 1;
    place.y = place.z = 0;
    place.access_milliseconds = static_cast<float>(round_trip_ms / 2);
    for (auto& node : world.nodes) {
      world.network.set_place(node.host, place);
      auto& process = node.process();
      caches
          .emplace_back(CacheService::Parts{process.cache.get(), *process.remote_songs,
                                            process.holder.uplink(), process.clock, world.timers,
                                            world.coroutines.context().get_executor()})
          .add_methods(process.handlers);
    }
    song = world.must_upload(order[0], audio).song;
    world.engine.run_for(60s);
    before_ = served();
  }

  /// Ranks 0 to 2 are the replicas.
  World::Node& node(std::size_t rank) { return world.nodes[order[rank]]; }
  void set_uplink(std::size_t rank, double kbps) {
    world.network.set_line(node(rank).host, {.up = kbps * kKilobit});
  }
  void set_uplinks(double kbps) {
    for (std::size_t rank = 0; rank < order.size(); ++rank) set_uplink(rank, kbps);
  }
  /// By all nodes since the upload, in songs.
  double sent() { return static_cast<double>(served() - before_) / static_cast<double>(audio.size()); }
  double seconds_since(core::Instant began) const {
    return std::chrono::duration<double>(world.engine.now() - began).count();
  }

  core::Task<Heard> listen(std::size_t rank, std::uint64_t from = 0) {
    const auto began = world.engine.now();
    const core::ByteRange range{from, audio.size() - from};
    auto stream = co_await node(rank).process().remote_songs->open(song.id, song.audio, range, began + 30s);
    Heard heard;
    if (!stream) heard.audio = std::unexpected(stream.error());
    Bytes buffer(core::kChunkBytes);
    while (heard.audio && heard.audio->size() < range.length) {
      const auto got = co_await (*stream)->read(buffer, world.engine.now() + 30s);
      heard.seconds = seconds_since(began);
      if (!got) {
        heard.audio = std::unexpected(got.error());
        break;
      }
      const double had = static_cast<double>(heard.audio->size()) / kSongRate;
      if (had < 1) heard.start = heard.seconds;
      heard.stalled = std::max(heard.stalled, heard.seconds - heard.start - had);
      heard.audio->insert(heard.audio->end(), buffer.begin(),
                          buffer.begin() + static_cast<std::ptrdiff_t>(*got));
    }
    co_return heard;
  }
  Heard expect_no_stall(const std::shared_ptr<std::optional<Heard>>& listening) {
    auto heard = world.finish(listening);
    EXPECT_TRUE(heard.audio == audio);
    EXPECT_EQ(heard.stalled, 0);
    return heard;
  }
  void expect_nobody_stalls() {
    std::vector<std::shared_ptr<std::optional<Heard>>> all;
    for (std::size_t rank = 3; rank < order.size(); ++rank) all.push_back(world.begin(listen(rank)));
    for (const auto& one : all) EXPECT_LT(expect_no_stall(one).start, 6);
  }

  kadenza::testing::TemporaryFolder folder;
  std::deque<CacheService> caches;
  World world;
  const Bytes audio;
  const std::vector<std::size_t> order;
  core::Song song;

 private:
  std::uint64_t served() {
    std::uint64_t bytes = 0;
    for (const auto& one : world.nodes) bytes += world.peer_network.served_bytes(one.host);
    return bytes;
  }

  std::uint64_t before_ = 0;
};

struct Uplinks {
  std::array<double, 3> kbps;
  double round_trip_ms;
};

class UplinksAddUp : public ::testing::TestWithParam<Uplinks> {};

TEST_P(UplinksAddUp, AndEachByteIsSentOnce) {
  Club club(1, GetParam().round_trip_ms);
  double total = 0;
  for (std::size_t rank = 0; rank < 3; ++rank) {
    club.set_uplink(rank, GetParam().kbps.at(rank));
    total += GetParam().kbps.at(rank);
  }
  const auto heard = club.expect_no_stall(club.world.begin(club.listen(3)));
  EXPECT_LT(heard.start, 2);
  EXPECT_LT(heard.seconds - heard.start, 30 * 1000 / total * 1.1 + 2);
  EXPECT_LT(club.sent(), 1.04);
}

INSTANTIATE_TEST_SUITE_P(HomeUplinks, UplinksAddUp,
                         ::testing::Values(Uplinks{{500, 500, 500}, 1}, Uplinks{{500, 500, 500}, 100},
                                           Uplinks{{2000, 2000, 2000}, 100}, Uplinks{{100, 300, 1000}, 20},
                                           Uplinks{{1000, 300, 100}, 100}, Uplinks{{50, 5000, 50}, 40}));

TEST(HomeUplinks, ARateThatDropsMovesTheWorkToTheOthers) {
  Club club(1, 40);
  club.set_uplinks(700);
  club.set_uplink(0, 5000);
  const auto listening = club.world.begin(club.listen(3));
  club.world.engine.run_for(2s);
  club.set_uplink(0, 50);
  club.expect_no_stall(listening);
  EXPECT_LT(club.sent(), 1.2);
}

TEST(HomeUplinks, AReplicaThatDiesOrGoesSilentCausesNoStall) {
  for (const bool dies : {true, false}) {
    Club club(1, 40);
    club.set_uplinks(700);
    const auto listening = club.world.begin(club.listen(3));
    club.world.engine.run_for(3s);
    dies ? club.world.crash(club.order[1]) : club.world.hang(club.order[1]);
    club.expect_no_stall(listening);
    EXPECT_LT(club.sent(), 1.06);
  }
}

TEST(HomeUplinks, ASeekDoesNotWaitBehindReadAhead) {
  Club club(1, 40);
  club.set_uplinks(500);
  const auto first = club.world.begin(club.listen(3));
  club.world.engine.run_for(10s);
  EXPECT_LT(club.world.wait(club.listen(3, 3'500'000)).start, 3);
  club.world.finish(first);
}

class ListenersFeedEachOther : public ::testing::TestWithParam<std::pair<std::size_t, double>> {};

TEST_P(ListenersFeedEachOther, WhenTheReplicasCannotKeepUp) {
  const auto [listeners, round_trip_ms] = GetParam();
  Club club(listeners, round_trip_ms, 15);
  club.set_uplinks(5000);
  club.expect_nobody_stalls();
  EXPECT_LT(club.sent() / static_cast<double>(listeners), 1.1);
}

INSTANTIATE_TEST_SUITE_P(HomeUplinks, ListenersFeedEachOther,
                         ::testing::Values(std::pair(10, 100), std::pair(20, 1), std::pair(20, 100)));

TEST(HomeUplinks, FiveListenersShareReplicasThatSufficeForThree) {
  Club club(5, 100, 20);
  club.set_uplinks(2000);
  for (const std::size_t rank : {0, 1, 2}) club.set_uplink(rank, 1000);
  club.expect_nobody_stalls();
}

TEST(HomeUplinks, AListenerWithAThinUplinkIsHardlyAsked) {
  Club club(5, 100, 20);
  club.set_uplinks(100);
  for (const std::size_t rank : {0, 1, 2}) club.set_uplink(rank, 2200);
  club.expect_nobody_stalls();
  for (std::size_t rank = 3; rank < 8; ++rank)
    EXPECT_LT(club.world.peer_network.served_bytes(club.node(rank).host), 12 * 16'384U);
}

TEST(HomeUplinks, AnEarlierReaderThatIsAsleepDoesNotDelayTheStart) {
  Club club(2, 100);
  club.world.wait(club.listen(3));
  club.world.hang(club.order[3]);
  club.set_uplinks(500);
  EXPECT_LT(club.expect_no_stall(club.world.begin(club.listen(4))).start, 2);
}

TEST(HomeUplinks, ListenersAreLeftAloneWhileTheReplicasKeepUp) {
  Club club(3, 20);
  club.set_uplinks(20'000);
  club.expect_nobody_stalls();
  EXPECT_FALSE(club.world.peer_network.traffic().contains("/kadenza.v1.Replicas/ReadCached"));
}

class LaterListener : public ::testing::Test {
 protected:
  /// The node at rank 3 has played the song, and the replicas deliver half of its rate.
  LaterListener() {
    club_.world.wait(club_.listen(3));
    club_.set_uplinks(170);
    club_.set_uplink(3, 5000);
  }
  std::uint64_t bytes_from_the_first() {
    const auto sources = club_.node(4).process().remote_songs->sources_of(club_.song.id).sources;
    const auto first = std::ranges::find(sources, club_.node(3).id, &core::SongSource::node);
    return first == sources.end() ? 0 : first->bytes;
  }

  Club club_{2, 20};
};

TEST_F(LaterListener, IsFedByTheFirstWhoseCacheCountsAsNoReplica) {
  club_.expect_no_stall(club_.world.begin(club_.listen(4)));
  EXPECT_GT(bytes_from_the_first(), club_.audio.size() / 2);
  auto& asking = club_.node(4).process();
  const auto holders = club_.world.wait(song_holders(club_.song.id, asking.store, asking.replicas,
                                                     *asking.directory, club_.world.settings, World::kNever));
  EXPECT_EQ(std::ranges::count(holders.value().preference_list, true, &core::PlacedNode::has_copy), 3);
  EXPECT_TRUE(club_.world.wait(asking.replicator->is_stored(club_.song, World::kNever)));
  for (const std::size_t silent : {0, 1}) asking.directory->failed(club_.node(silent).id);
  EXPECT_FALSE(club_.world.wait(asking.replicator->is_stored(club_.song, World::kNever)));
}

TEST_F(LaterListener, GetsNothingFromAPausedUplink) {
  club_.node(3).process().holder.uplink().set({.paused_since = club_.world.clock.wall_now()});
  EXPECT_TRUE(club_.world.wait(club_.listen(4)).audio == club_.audio);
  EXPECT_EQ(bytes_from_the_first(), 0U);
}

TEST_F(LaterListener, GetsNoMoreThanTheLimitOfAnUplink) {
  club_.node(3).process().holder.uplink().set({.rate = 20'000});
  const auto heard = club_.world.wait(club_.listen(4));
  EXPECT_GT(bytes_from_the_first(), 0U);
  EXPECT_LT(static_cast<double>(bytes_from_the_first()), 20'000 * (heard.seconds + 2));
}

TEST(HomeUplinks, PlaybackGoesBeforeABackupThatFillsTheUplink) {
  Club club(2, 40);
  auto& world = club.world;
  for (const std::size_t rank : {1, 2}) world.crash(club.order[rank]);
  club.set_uplink(0, 1300);
  auto& friends = club.node(4).process();
  RemoteReplicas background(*friends.peers, true);
  std::uint64_t copied = 0;
  bool goes_on = true;
  const auto back_up = [&]() -> core::Task<bool> {
    const core::ByteRange range{0, 16 << 10};
    while (goes_on) {
      const auto read = co_await background.read_audio(world.contact(club.order[0]), club.song, range,
                                                       world.engine.now() + 20s, Traffic::kBackground);
      if (!read) co_return false;
      copied += read->size();
    }
    co_return true;
  };
  const auto backups = {world.begin(back_up()), world.begin(back_up()), world.begin(back_up())};
  world.engine.run_for(5s);
  const auto before = copied;
  club.expect_no_stall(world.begin(club.listen(3)));
  EXPECT_GT(copied, before);
  goes_on = false;
  for (const auto& backup : backups) EXPECT_TRUE(world.finish(backup));
}

TEST(HomeUplinks, AChunkThatIsCorruptOnEveryReplicaIsFinal) {
  Club club(2, 20);
  for (const std::size_t rank : {0, 1, 2}) club.node(rank).disk.rot(club.song.id, 1'000'000);
  club.world.crash(club.order[4]);
  for (const std::uint64_t from : {0, 1'000'000}) {
    const auto heard = club.world.wait(club.listen(3, from));
    ASSERT_FALSE(heard.audio);
    EXPECT_EQ(heard.audio.error().detail.id(), "song_corrupt_everywhere");
    EXPECT_LT(heard.seconds, 2);
  }
}

TEST(HomeUplinks, ReplicasThatAreCorruptInDifferentPlacesPlay) {
  Club club(1, 20);
  for (const std::size_t rank : {0, 1, 2}) {
    for (const std::size_t other : {1, 2})
      club.node(rank).disk.rot(club.song.id, (20 + (rank + other) % 3) * core::kChunkBytes);
  }
  club.expect_no_stall(club.world.begin(club.listen(3)));
}

}  // namespace
}  // namespace kadenza::distributed::replication
