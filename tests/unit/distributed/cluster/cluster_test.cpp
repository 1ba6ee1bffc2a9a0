// SPDX-License-Identifier: AGPL-3.0-or-later
// Whole clusters in one process, over the simulator's network and its virtual time: what is written on one
// node is known to all.
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/cancellation_signal.hpp>
#include <gtest/gtest.h>

#include "core/features.hpp"
#include "core/sha256.hpp"
#include "core/spawn.hpp"
#include "distributed/cluster/account_entries.hpp"
#include "distributed/cluster/cluster_accounts.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/cluster/document_book.hpp"
#include "distributed/cluster/exchange.hpp"
#include "distributed/cluster/quorum_change.hpp"
#include "services/accounts/local_accounts.hpp"
#include "services/accounts/names.hpp"
#include "services/accounts/sessions.hpp"
#include "services/accounts/user_manager.hpp"
#include "sim/peer_network.hpp"
#include "support/stamp_sequence.hpp"
#include "tests/support/temporary_folder.hpp"

namespace kadenza::distributed::cluster {
namespace {

using core::Errc;
using core::Result;
using services::accounts::Sessions;
using namespace std::chrono_literals;

constexpr services::accounts::PasswordCost kCheap{1, 8u << 10};
const core::Digest kCluster = core::sha256("a cluster");
constexpr auto kNever = core::Deadline::max();

core::NodeId node_id(std::size_t number) {
  return core::NodeId{core::sha256("node " + std::to_string(number)).bytes};
}

struct World {
  explicit World(std::uint64_t seed) : engine(seed) {}
  sim::Engine engine;
  sim::Coroutines coroutines{engine};
  sim::Network network{sim::Random(engine.random().fork())};
  sim::PeerNetwork peers{engine, coroutines, network};
  sim::SimTimers timers{engine};
  std::vector<std::unique_ptr<boost::asio::cancellation_signal>> stops;

  template <class T>
  T wait(core::Task<T> task) {
    std::optional<T> out;
    auto run = [](core::Task<T> inner, std::optional<T>& result) -> core::Task<void> {
      result = co_await std::move(inner);
    };
    core::spawn(coroutines.context().get_executor(), run(std::move(task), out));
    while (!out && engine.step()) {
    }
    return std::move(*out);
  }
  void wait(core::Task<void> task) {
    auto run = [](core::Task<void> inner) -> core::Task<bool> {
      co_await std::move(inner);
      co_return true;
    };
    (void)wait(run(std::move(task)));
  }
};

struct Node {
  Node(World& world, std::size_t number, core::Duration wall_error)
      : id(node_id(number)), clock(world.engine, wall_error), random(number), host(world.peers.add(id)) {}

  ClusterDocument::Options options() {
    return {id, &clock, [this](std::string_view bytes) -> Result<void> {
              if (disk_full) return core::fail(Errc::kNoSpace, "the disk is full");
              disk = bytes;
              return {};
            }};
  }

  core::NodeId id;
  sim::SimClock clock;
  core::SeededRandom random;
  sim::HostId host;
  bool disk_full = false;
  std::string disk;
  peers::Handlers handlers;
  std::unique_ptr<peers::Peers> peers;
  std::unique_ptr<ClusterDocument> document;
  std::unique_ptr<ClusterExchange> exchange;
  std::unique_ptr<ClusterAccounts> accounts;
};

class Cluster {
 public:
  explicit Cluster(std::size_t count, std::uint64_t seed = 1, core::Duration wall_error_of_last = 0s)
      : world(seed) {
    for (std::size_t i = 0; i < count; ++i) {
      nodes.push_back(std::make_unique<Node>(world, i, i + 1 == count ? wall_error_of_last : 0s));
    }
    for (std::size_t i = 0; i < count; ++i) start(i);
  }

  ~Cluster() {
    for (auto& signal : world.stops) signal->emit(boost::asio::cancellation_type::terminal);
    world.engine.run_for(0s);
  }

  Node& node(std::size_t i) { return *nodes[i]; }
  std::shared_ptr<const View> view(std::size_t i) { return node(i).document->view(); }

  void write(std::size_t i, const ClusterDocument::Write& write) {
    const auto written = node(i).document->write(write);
    ASSERT_TRUE(written) << written.error().detail;
  }
  void spread(std::size_t i) { world.wait(node(i).exchange->spread()); }
  bool equal() {
    for (const auto& each : nodes) {
      if (each->document->view()->digest != view(0)->digest) return false;
    }
    return true;
  }
  /// Virtual time until all are equal; nothing after 10 minutes.
  std::optional<core::Duration> time_to_converge() {
    const auto start = world.engine.now();
    while (!equal()) {
      if (world.engine.now() - start > 10min) return std::nullopt;
      world.engine.run_for(100ms);
    }
    return world.engine.now() - start;
  }
  Result<core::Session> log_in(std::size_t i, std::string user, std::string secret) {
    return world.wait(node(i).accounts->log_in(std::move(user), std::move(secret), "home", kNever));
  }
  /// Cuts the last node off from the others.
  void partition() {
    ASSERT_TRUE(time_to_converge());
    world.network.set_group(nodes.back()->host, 1);
    world.network.cut(0, 1);
    world.network.cut(1, 0);
  }
  void heal() {
    world.network.heal();
    ASSERT_TRUE(time_to_converge());
  }
  /// Moves the clock without running months of comparisons. From then on only sync() exchanges documents.
  void skip(core::Duration time) {
    for (auto& signal : world.stops) signal->emit(boost::asio::cancellation_type::terminal);
    world.engine.run_for(time);
  }
  void sync(std::size_t from, std::size_t to) { ASSERT_TRUE(node(to).document->merge(view(from)->bytes)); }
  ClusterAccounts& accounts(std::size_t i) { return *node(i).accounts; }
  services::accounts::UserManager users(std::size_t i) { return {accounts(i), {folder_.path(), nullptr}}; }

  World world;
  std::vector<std::unique_ptr<Node>> nodes;
  std::string password;

 private:
  void start(std::size_t i) {
    Node& one = node(i);
    one.document = std::move(i == 0 ? *ClusterDocument::create(one.options(), kCluster, Settings{})
                                    : *ClusterDocument::open(one.options(), view(0)->bytes));
    one.peers = world.peers.peers_of(one.host);
    const auto executor = world.coroutines.context().get_executor();
    one.exchange = std::make_unique<ClusterExchange>(ClusterExchange::Parts{
        *one.document, *one.peers, one.clock, world.timers, one.random, executor, [this, i] {
          std::vector<kademlia::Contact> others;
          for (const auto& other : nodes) {
            if (other->id != node(i).id) others.push_back(world.peers.contact(other->id));
          }
          return others;
        }});
    one.exchange->serve(one.handlers);
    world.peers.start(one.host, one.handlers);
    auto& stop = world.stops.emplace_back(std::make_unique<boost::asio::cancellation_signal>());
    core::spawn(executor, one.exchange->run(), {}, stop->slot());
    ClusterAccounts::Config config{
        one.document.get(), one.exchange.get(), {executor, &one.clock, kCheap}, {}};
    if (i == 0) config.created_in = folder_.path();
    one.accounts = std::move(*ClusterAccounts::open(std::move(config)));
    if (i == 0) password = one.accounts->take_generated_password().value_or("");
  }

  kadenza::testing::TemporaryFolder folder_;
};

TEST(Cluster, AWriteIsKnownEverywhereAtOnce) {
  Cluster cluster(40);
  cluster.write(7, put_member(node_id(7), {"cellar", {"https://192.0.2.7:4747"}, {}, 5}));
  cluster.spread(7);
  EXPECT_TRUE(cluster.equal());
  EXPECT_TRUE(cluster.node(39).document->is_member(node_id(7)));
  EXPECT_EQ(cluster.view(20)->members.front().record.http_urls.front(), "https://192.0.2.7:4747");
}

TEST(Cluster, ARemovalIsFinalAndKnownInSecondsThoughPacketsAreLost) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Cluster cluster(20, seed);
    for (std::size_t i = 0; i < 20; ++i) cluster.write(i, put_member(node_id(i), {"n", {}, {}, 1}));
    ASSERT_TRUE(cluster.time_to_converge());
    cluster.world.network.faults.loss = 0.2;
    cluster.write(0, remove_member(node_id(5)));
    cluster.spread(0);
    cluster.write(6, put_member(node_id(6), {"renamed", {}, {}, 1}));
    const auto took = cluster.time_to_converge();
    ASSERT_TRUE(took) << "seed " << seed;
    EXPECT_LT(*took, 20s) << "seed " << seed;
    EXPECT_TRUE(cluster.node(13).document->is_removed(node_id(5)));
    EXPECT_FALSE(cluster.node(13).document->is_member(node_id(5)));
    const auto again = cluster.node(9).document->write(put_member(node_id(5), {"back", {}, {}, 1}));
    EXPECT_EQ(again.error().code, Errc::kForbidden);
  }
}

TEST(Cluster, RemovedMembersDoNotCountAgainstTheLimit) {
  Cluster cluster(1);
  cluster.write(0, [](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    for (std::size_t i = 0; i < kMembersMax; ++i)
      delta.members.put(key_of(node_id(i)), MemberRecord{}.encode(), stamp);
    return {};
  });
  auto& document = *cluster.node(0).document;
  const auto one_more = put_member(node_id(kMembersMax), {});
  EXPECT_EQ(document.write(one_more).error().code, Errc::kNoSpace);
  cluster.write(0, remove_member(node_id(5)));
  EXPECT_TRUE(document.write(one_more));
  EXPECT_EQ(document.write(put_member(node_id(5), {})).error().code, Errc::kForbidden);
}

TEST(Cluster, AMissedDeltaDoesNotCostTheWholeDocument) {
  Cluster cluster(2);
  cluster.write(0, [](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    const auto record = MemberRecord{.http_urls = {std::string(200, 'u')}}.encode();
    for (std::size_t i = 0; i < 500; ++i) delta.members.put(key_of(node_id(i)), record, stamp);
    return {};
  });
  ASSERT_TRUE(cluster.time_to_converge());
  const auto sent = [&] { return cluster.world.peers.traffic().at("/kadenza.v1.Cluster/Exchange").bytes; };
  const auto before = sent();
  cluster.write(0, remove_member(node_id(7)));
  cluster.write(1, put_member(node_id(600), {}));
  for (const auto& node : cluster.nodes) (void)node->document->take_delta();
  ASSERT_TRUE(cluster.time_to_converge());
  EXPECT_LT(sent() - before, cluster.view(0)->bytes.size() / 5);
}

TEST(QuorumChange, ReadsCoverOldAndNewReplicasUntilItIsDone) {
  Cluster cluster(1);
  const auto settings = [&] { return cluster.view(0)->settings; };
  cluster.write(0, change_quorums({.replicas = 5, .write_quorum = 4}));
  const auto first = cluster.view(0)->quorum_change;
  EXPECT_EQ(settings().write_quorum_of(9), 4U);
  EXPECT_EQ(settings().read_quorum_of(9), 4U) << "old writes are on any 2 of the 5";

  EXPECT_EQ(cluster.node(0).document->write(change_quorums({.replicas = 4})).error().code, Errc::kConflict);
  cluster.write(0, change_quorums({.replicas = 4, .confirmed = true}));
  cluster.write(0, finish_quorum_change(first));
  EXPECT_EQ(settings().replicas_in_use(), 5U);
  EXPECT_EQ(settings().read_quorum_of(9), 4U);

  cluster.write(0, finish_quorum_change(cluster.view(0)->quorum_change));
  EXPECT_EQ(settings(), (Settings{.replicas = 4, .write_quorum = 4}));
  EXPECT_EQ(settings().read_quorum_of(9), 1U);
}

TEST(Cluster, HalvesWriteApartAndConvergeAfterwards) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Cluster cluster(8, seed);
    for (std::size_t i = 4; i < 8; ++i) cluster.world.network.set_group(cluster.node(i).host, 1);
    cluster.world.network.cut(0, 1);
    cluster.world.network.cut(1, 0);
    for (std::size_t i = 0; i < 8; ++i) cluster.write(i, put_member(node_id(i), {"n", {}, {}, i}));
    cluster.write(1, put_member(node_id(100), {"one", {}, {}, 1}));
    cluster.write(1, remove_member(node_id(100)));
    cluster.write(6, put_member(node_id(100), {"other", {}, {}, 2}));
    cluster.world.engine.run_for(1min);
    EXPECT_NE(cluster.view(0)->digest, cluster.view(7)->digest);
    EXPECT_EQ(cluster.view(4)->digest, cluster.view(7)->digest);
    cluster.world.network.heal();
    const auto took = cluster.time_to_converge();
    ASSERT_TRUE(took) << "seed " << seed;
    EXPECT_LT(*took, 60s) << "seed " << seed;
    EXPECT_EQ(cluster.view(3)->members.size(), 8U);
    EXPECT_TRUE(cluster.node(6).document->is_removed(node_id(100)));
  }
}

TEST(Cluster, AStampFromTheFutureBlocksNothingAndLosesToLaterWrites) {
  Cluster cluster(3, 1, 10min);
  cluster.write(2, put_member(node_id(2), {"ahead", {}, {}, 1}));
  cluster.spread(2);
  cluster.write(0, put_member(node_id(2), {"renamed", {}, {}, 1}));
  cluster.spread(0);
  for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(cluster.view(i)->members.at(0).record.name, "renamed");

  cluster.write(0, put_member(node_id(0), {"right", {}, {}, 1}));
  const auto delta = ClusterState::decode(*cluster.node(0).document->take_delta());
  EXPECT_EQ(delta->newest().wall(), cluster.node(0).clock.wall_now()) << "other keys keep the true time";

  cluster.world.engine.run_for(1min);
  EXPECT_EQ(cluster.node(0).exchange->monitor().findings(node_id(2)).skew, 10min);
  EXPECT_FALSE(cluster.node(0).exchange->monitor().findings(node_id(1)).skew);
}

TEST(Cluster, AStampThatCouldNeverBeSupersededIsLeftOutAlone) {
  Cluster cluster(1);
  ClusterState delta = ClusterState::decode(cluster.view(0)->bytes)->nothing();
  delta.users.put("pinned", "hash", {~std::uint64_t{0}, 1});
  delta.users.put("ana", "hash", {1, 1});
  ASSERT_TRUE(cluster.node(0).document->merge(delta.encode()));
  EXPECT_FALSE(cluster.view(0)->users.contains("pinned"));
  EXPECT_TRUE(cluster.view(0)->users.contains("ana"));
}

TEST(Cluster, PartsAndFieldsOfLaterReleasesSurvive) {
  Cluster cluster(3);
  const std::string later_field = "\xa0\x06\x07";  // field 100, the number 7
  for (std::size_t i = 0; i < 2; ++i) {
    ClusterState delta = ClusterState::decode(cluster.view(i)->bytes)->nothing();
    delta.unknown[40].put(std::to_string(i), "value", {1, 1});
    delta.members.put(key_of(node_id(0)), MemberRecord{"old name"}.encode() + later_field, {1, 1});
    ASSERT_TRUE(cluster.node(i).document->merge(delta.encode()));
  }
  MemberRecord record = cluster.view(0)->members.at(0).record;
  record.name = "new name";
  cluster.write(0, put_member(node_id(0), record));
  ASSERT_TRUE(cluster.time_to_converge());
  const auto saved = ClusterState::decode(cluster.node(2).disk);
  EXPECT_EQ(saved->unknown.at(40).entries().size(), 2U);
  EXPECT_EQ(*saved->members.find(key_of(node_id(0))), MemberRecord{"new name"}.encode() + later_field);
}

TEST(Cluster, TheFeatureLevelNeverFallsAndAHigherOneIsRefused) {
  Cluster cluster(1);
  EXPECT_EQ(cluster.view(0)->feature_level, core::kFeatureLevel) << "a new cluster";
  ClusterState state = cluster.view(0)->state.nothing();
  state.raise_feature_level(1, {cluster.view(0)->newest.time + 1, 1});
  ASSERT_TRUE(cluster.node(0).document->merge(state.encode()));
  EXPECT_EQ(cluster.view(0)->feature_level, core::kFeatureLevel);

  state.raise_feature_level(core::kFeatureLevel + 1, {1, 1});
  EXPECT_EQ(ClusterDocument::open(cluster.node(0).options(), state.encode()).error().code, Errc::kConflict);
}

TEST(Cluster, ADocumentOfAnEarlierLevelIsRaisedAlikeOnEveryNodeEvenOnAFullDisk) {
  Cluster cluster(2, 1, 10min);
  ClusterState stored = cluster.view(0)->state.nothing();
  stored.members.put(key_of(node_id(5)), MemberRecord{"never upgraded"}.encode(), {1, 1});
  Node& full = cluster.node(1);
  full.disk = stored.encode();
  full.disk_full = true;
  const auto saved = ClusterDocument::open(cluster.node(0).options(), stored.encode()).value();
  const auto unsaved = ClusterDocument::open(full.options(), stored.encode()).value();
  EXPECT_EQ(saved->view()->feature_level, core::kFeatureLevel);
  EXPECT_TRUE(saved->is_member(node_id(5)));
  EXPECT_EQ(cluster.node(0).disk, saved->view()->bytes);
  EXPECT_EQ(unsaved->view()->digest, saved->view()->digest);
  EXPECT_EQ(full.disk, stored.encode());

  full.disk_full = false;
  ASSERT_TRUE(unsaved->save());
  EXPECT_EQ(full.disk, saved->view()->bytes);
}

TEST(PeerMonitor, TellsACopyFromARestart) {
  World world(1);
  const sim::SimClock clock(world.engine, 0s);
  PeerMonitor monitor(clock);
  const auto hear = [&](std::initializer_list<std::uint64_t> instances) {
    for (const auto one : instances)
      monitor.observe(node_id(1), clock.wall_now(), one, "host\n" + std::to_string(one));
    return monitor.findings(node_id(1)).twin;
  };
  EXPECT_EQ(hear({1, 1, 2, 1, 2, 2, 3, 4, 5}), "") << "restarts, and one delayed message";
  EXPECT_EQ(hear({6, 5, 6, 5}), "host?6");
  world.engine.run_for(PeerMonitor::kFindingLifetime);
  EXPECT_EQ(hear({5}), "");
}

TEST(Cluster, AnotherClustersDocumentIsRefused) {
  Cluster cluster(1);
  Node& node = cluster.node(0);
  Node stranger(cluster.world, 9, 0s);
  const auto other = ClusterDocument::create(stranger.options(), core::sha256("another cluster"), Settings{});
  ASSERT_TRUE(other);
  EXPECT_EQ(node.document->merge((*other)->view()->bytes).error().code, Errc::kConflict);
  EXPECT_EQ(node.document->merge("garbage").error().code, Errc::kCorrupted);
  EXPECT_EQ(node.document->merge(std::string(kDocumentBytesMax + 1, 'x')).error().code, Errc::kTooLarge);
}

TEST(Cluster, WhatIsTooLargeTogetherDoesNotMerge) {
  struct Shape {
    int entries;
    std::size_t bytes_each;
  };
  for (const Shape shape : {Shape{200, 10'000}, Shape{40'000, 1}}) {
    Cluster cluster(1);
    Node& node = cluster.node(0);
    const auto of_somebody = [&](const std::string& name) {
      ClusterState state = ClusterState::decode(cluster.view(0)->bytes)->nothing();
      for (int i = 0; i < shape.entries; ++i) {
        state.app_passwords.put(name + std::to_string(i), std::string(shape.bytes_each, 'x'), {1, 1});
      }
      return state.encode();
    };
    ASSERT_TRUE(node.document->merge(of_somebody("ana")));
    const auto before = cluster.view(0);
    EXPECT_EQ(node.document->merge(of_somebody("bea")).error().code, Errc::kNoSpace);
    EXPECT_EQ(cluster.view(0), before);
    EXPECT_TRUE(ClusterDocument::open(node.options(), before->bytes)) << "it could not start again";
  }
}

TEST(Cluster, WhatWasWrittenIsOnTheDisk) {
  Cluster cluster(2);
  cluster.write(0, put_member(node_id(0), {"first", {}, {}, 1}));
  cluster.spread(0);
  for (std::size_t i = 0; i < 2; ++i) {
    const auto again = ClusterDocument::open(cluster.node(i).options(), cluster.node(i).disk);
    ASSERT_TRUE(again);
    EXPECT_EQ((*again)->view()->digest, cluster.view(i)->digest);
    EXPECT_TRUE((*again)->is_member(node_id(0)));
  }
  cluster.node(0).disk_full = true;
  const auto before = cluster.view(0)->digest;
  EXPECT_EQ(cluster.node(0).document->write(remove_member(node_id(0))).error().code, Errc::kNoSpace);
  EXPECT_EQ(cluster.view(0)->digest, before) << "a write that failed was done by half";
}

TEST(ClusterAccounts, TheSameLogInAndTokenOnEveryNode) {
  Cluster cluster(5);
  ASSERT_FALSE(cluster.password.empty());
  cluster.spread(0);
  const auto session = cluster.log_in(3, "admin", cluster.password);
  ASSERT_TRUE(session) << session.error().detail;
  for (std::size_t i = 0; i < 5; ++i) {
    const auto who = cluster.node(i).accounts->authenticate(session->token);
    ASSERT_TRUE(who) << "node " << i;
    EXPECT_EQ(who->role, core::Role::kAdmin);
  }
  ASSERT_TRUE(cluster.world.wait(cluster.node(1).accounts->log_out(session->token, kNever)));
  for (std::size_t i = 0; i < 5; ++i) EXPECT_FALSE(cluster.node(i).accounts->authenticate(session->token));
  EXPECT_FALSE(cluster.log_in(2, "admin", "not the password"));
}

TEST(ClusterAccounts, WorkWhileOthersAreDown) {
  Cluster cluster(3);
  cluster.spread(0);
  const auto before = cluster.log_in(0, "admin", cluster.password);
  ASSERT_TRUE(before);
  cluster.world.peers.crash(cluster.node(0).host);
  cluster.world.peers.crash(cluster.node(1).host);
  EXPECT_TRUE(cluster.node(2).accounts->authenticate(before->token));
  const auto start = cluster.world.engine.now();
  EXPECT_TRUE(cluster.log_in(2, "admin", cluster.password));
  EXPECT_LT(cluster.world.engine.now() - start, 1s);
}

TEST(ClusterAccounts, ANewPasswordAndARemovalEndSessionsEverywhere) {
  Cluster cluster(3);
  ASSERT_TRUE(cluster.node(0).accounts->create_user("ana", "long enough", core::Role::kUploader));
  cluster.spread(0);
  const auto first = cluster.log_in(1, "ana", "long enough");
  ASSERT_TRUE(first);
  ASSERT_TRUE(cluster.node(2).accounts->set_password("ana", "another one"));
  cluster.spread(2);
  EXPECT_FALSE(cluster.node(1).accounts->authenticate(first->token));
  EXPECT_FALSE(cluster.log_in(0, "ana", "long enough"));
  const auto second = cluster.log_in(0, "ana", "another one");
  ASSERT_TRUE(second);
  EXPECT_EQ(cluster.node(1).accounts->authenticate(second->token)->role, core::Role::kUploader);
  ASSERT_TRUE(cluster.node(1).accounts->remove_user("ana"));
  cluster.spread(1);
  EXPECT_FALSE(cluster.node(0).accounts->authenticate(second->token));
  EXPECT_EQ(cluster.node(2).accounts->create_user("ana", "long enough", core::Role::kUploader).error().code,
            Errc::kConflict);
  EXPECT_EQ(cluster.node(2).accounts->remove_user("admin").error().code, Errc::kConflict);
}

TEST(ClusterAccounts, UseKeepsASessionAlive) {
  Cluster cluster(1);
  const auto session = cluster.log_in(0, "admin", cluster.password);
  ASSERT_TRUE(session);
  const auto& accounts = *cluster.node(0).accounts;
  for (int i = 0; i < 3; ++i) {
    // Not run but jumped over: ten weeks of comparisons would take a while.
    cluster.world.stops.front()->emit(boost::asio::cancellation_type::terminal);
    cluster.world.engine.run_for(std::chrono::days(60));
    EXPECT_TRUE(accounts.authenticate(session->token)) << i;
    cluster.world.engine.run_for(1ms);
  }
  cluster.world.engine.run_for(std::chrono::days(91));
  EXPECT_FALSE(accounts.authenticate(session->token));
}

TEST(ClusterAccounts, ARevokedAppPasswordStaysRevokedAfterAnyAbsence) {
  Cluster cluster(1);
  Node& node = cluster.node(0);
  auto& book = node.accounts->book();
  ASSERT_TRUE(book.add_app_password("admin", {"id", "phone", {}, "secret"}));
  const ClusterState absent = cluster.view(0)->state;
  ASSERT_TRUE(book.remove_app_password("admin", "id"));
  ClusterState later = cluster.view(0)->state;
  later.prune(node.clock.wall_now() + std::chrono::days(180));
  ASSERT_TRUE(later.merge(absent));
  const auto count_in = [&](const ClusterState& state) {
    const auto document = ClusterDocument::open(node.options(), state.encode());
    const auto keys = std::make_shared<services::accounts::AccountKeys>();
    return DocumentBook(**document, *node.exchange, keys).app_passwords("admin").size();
  };
  EXPECT_EQ(count_in(absent), 1U);
  EXPECT_EQ(count_in(later), 0U);
}

TEST(ClusterAccounts, SecretsSurviveKeyRotationsAndGoWithTheirAccount) {
  using services::accounts::AccountKeys;
  Cluster cluster(1);
  Node& node = cluster.node(0);
  ASSERT_TRUE(node.accounts->create_user("ana", "long enough", core::Role::kListener));
  const auto document = ClusterDocument::open(node.options(), cluster.view(0)->bytes).value();
  const auto keys = std::make_shared<AccountKeys>();
  keys->set({AccountKeys::Key{0}});
  DocumentBook book(*document, *node.exchange, keys);
  const std::string ana = book.user("ana")->key();
  ASSERT_TRUE(book.put_secret(ana, "service", "her token"));
  ASSERT_TRUE(book.put_secret("", "service", "for all"));
  EXPECT_FALSE(document->view()->bytes.contains("her token"));

  std::vector<AccountKeys::Key> ring(3);
  for (std::uint8_t rotation = 1; rotation < 10; ++rotation) {
    ring.insert(ring.begin(), AccountKeys::Key{rotation});
    ring.pop_back();
    keys->set(ring);
    ASSERT_TRUE(document->write(reseal_settings(keys, kAccountSecretPrefix)));
  }
  EXPECT_EQ(book.secret(ana, "service").value(), "her token");

  ASSERT_TRUE(book.remove_user("ana"));
  EXPECT_FALSE(document->view()->state.settings.entries().contains(account_secret_key(ana, "service")));
  EXPECT_EQ(book.secret("", "service").value(), "for all");
}

TEST(ClusterAccounts, AConcurrentPasswordChangeDoesNotEnableAUser) {
  Cluster cluster(2);
  ASSERT_TRUE(cluster.node(0).accounts->create_user("ana", "long enough", core::Role::kListener));
  cluster.spread(0);
  ASSERT_TRUE(cluster.node(0).accounts->update_user("ana", {.disabled = true}));
  for (const char* password : {"another one", "a later one"}) {
    ASSERT_TRUE(cluster.node(1).accounts->set_password("ana", password));
  }
  ASSERT_TRUE(cluster.time_to_converge());
  EXPECT_EQ(cluster.log_in(1, "ana", "a later one").error().code, Errc::kForbidden);
}

TEST(ClusterAccounts, OneNameChosenOnBothSidesOfAPartitionGivesTwoAccounts) {
  Cluster cluster(2);
  cluster.partition();
  ASSERT_TRUE(cluster.accounts(0).create_user("ana", "the first one", core::Role::kAdmin));
  cluster.world.engine.run_for(1s);
  ASSERT_TRUE(cluster.accounts(1).create_user("ana", "the second one", core::Role::kListener));
  const auto first = cluster.log_in(0, "ana", "the first one").value();
  const auto second = cluster.log_in(1, "ana", "the second one").value();
  auto users = cluster.users(1);
  const auto phone = cluster.world.wait(users.add_app_password("ana", "phone")).value();
  cluster.heal();

  const auto kept = cluster.accounts(1).authenticate(first.token).value();
  const auto renamed = cluster.accounts(0).authenticate(second.token).value();
  EXPECT_EQ(kept.login(), "ana");
  EXPECT_TRUE(renamed.login().starts_with("ana-"));
  EXPECT_EQ(kept.key(), first.principal.key());
  EXPECT_EQ(renamed.key(), second.principal.key());
  EXPECT_NE(kept.key(), renamed.key());
  EXPECT_EQ(kept.role, core::Role::kAdmin);
  EXPECT_EQ(renamed.role, core::Role::kListener);
  EXPECT_EQ(users.find(renamed.login()).value().renamed_from, "ana");
  EXPECT_TRUE(users.app_passwords("ana").value().empty());
  EXPECT_FALSE(cluster.log_in(0, renamed.login(), "the first one"));
  for (const std::string& name : {renamed.login(), renamed.user}) {
    EXPECT_EQ(cluster.log_in(0, name, "the second one").value().principal.key(), renamed.key());
    const auto app =
        cluster.world.wait(users.authenticate_app({.user = name, .password = phone.password}, "home"));
    EXPECT_EQ(app.value().key(), renamed.key());
  }
  const auto with_the_others =
      cluster.world.wait(users.change_password(kept.key(), "the second one", "a third one", "home", ""));
  EXPECT_EQ(with_the_others.error().code, Errc::kForbidden);
  EXPECT_EQ(
      cluster.accounts(0).create_user(renamed.login(), "long enough", core::Role::kListener).error().code,
      Errc::kConflict);

  ASSERT_TRUE(cluster.accounts(0).remove_user("ana"));
  EXPECT_EQ(cluster.accounts(0).book().removed_accounts(), std::vector{kept.key()});
  EXPECT_EQ(cluster.accounts(0).authenticate(second.token).value().login(), renamed.login());
  EXPECT_EQ(cluster.accounts(0).remove_user("ana").error().code, Errc::kNotFound);
}

TEST(ClusterAccounts, AnAccountFromBeforeTheUpgradeKeepsItsNameAndKey) {
  Cluster cluster(2);
  cluster.partition();
  const auto newer = cluster.accounts(0).create_user("ANA", "the first one", core::Role::kListener).value();
  cluster.world.engine.run_for(1s);
  cluster.write(1, [](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    delta.users.put("ana", "hash", stamp);  // earlier releases stored no account id
    return {};
  });
  cluster.heal();
  EXPECT_EQ(cluster.accounts(0).principal_of("ana").value().key(), "ana");
  EXPECT_TRUE(cluster.accounts(1).principal_of(newer.key()).value().login().starts_with("ANA-"));
}

TEST(ClusterAccounts, ALoneNodeCreatesKeysThatSurviveTheLossOfItsDocument) {
  Cluster cluster(1);
  cluster.write(0, put_member(node_id(0), {}));
  EXPECT_EQ(cluster.accounts(0).create_user("ana", "long enough", core::Role::kListener)->key(), "ana");
  cluster.write(0, put_member(node_id(1), {}));
  EXPECT_NE(cluster.accounts(0).create_user("bea", "long enough", core::Role::kListener)->key(), "bea");
}

TEST(LoginNames, ANewNameIsValidAndDistinct) {
  std::string name;
  while (name.size() < services::accounts::kNameBytesMax) name += "ñ";
  crdt::FinalMap users;
  for (const char* id : {"1", "2"}) users.put(core::account_key(name, id), "hash", {1, 1});
  const std::string login = renamed_accounts(users).at(name + " 2");
  EXPECT_TRUE(services::accounts::check_name(login));
  EXPECT_TRUE(login.contains("ñ-"));
  users.put(login, "hash", {1, 1});
  EXPECT_NE(renamed_accounts(users).at(name + " 2"), login);
  EXPECT_EQ(renamed_accounts(users).size(), 1U);
}

TEST(ClusterAccounts, DisablingOnAStaleNodeKeepsANewerPassword) {
  Cluster cluster(2);
  ASSERT_TRUE(cluster.accounts(0).create_user("ana", "the old one", core::Role::kListener));
  cluster.world.engine.run_for(1s);
  cluster.partition();
  ASSERT_TRUE(
      cluster.accounts(0).update_user("ana", {.password = "the new one", .role = core::Role::kUploader}));
  const auto session = cluster.log_in(0, "ana", "the new one").value();
  cluster.world.engine.run_for(1s);
  ASSERT_TRUE(cluster.accounts(1).update_user("ana", {.disabled = true}));
  cluster.heal();
  EXPECT_FALSE(cluster.accounts(0).authenticate(session.token));
  ASSERT_TRUE(cluster.accounts(0).update_user("ana", {.disabled = false}));
  EXPECT_FALSE(cluster.accounts(0).authenticate(session.token));
  EXPECT_FALSE(cluster.log_in(0, "ana", "the old one"));
  EXPECT_EQ(cluster.log_in(0, "ana", "the new one").value().principal.role, core::Role::kUploader);
}

TEST(ClusterAccounts, AUserWhoseHashAnEarlierReleaseLockedCanBeEnabled) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.accounts(0).create_user("ana", "long enough", core::Role::kListener));
  const auto ana = cluster.accounts(0).book().user("ana").value();
  cluster.write(0, [&](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    delta.users.put(ana.key(), "!" + ana.password_hash, stamp);
    delta.settings.put(disabled_key(ana.key()), "", stamp);
    return {};
  });
  EXPECT_EQ(cluster.log_in(0, "ana", "long enough").error().code, Errc::kForbidden);
  ASSERT_TRUE(cluster.accounts(0).update_user("ana", {.disabled = false}));
  EXPECT_TRUE(cluster.log_in(0, "ana", "long enough"));
}

TEST(ClusterAccounts, DisablingAndEnablingApplyOnANodeThatMissedTheOpposite) {
  for (const bool disabled : {true, false}) {
    Cluster cluster(2);
    ASSERT_TRUE(cluster.accounts(0).create_user("ana", "long enough", core::Role::kListener));
    ASSERT_TRUE(cluster.accounts(0).update_user("ana", {.disabled = disabled}));
    cluster.partition();
    ASSERT_TRUE(cluster.accounts(0).update_user("ana", {.disabled = !disabled}));
    cluster.world.engine.run_for(1s);
    ASSERT_TRUE(cluster.accounts(1).update_user("ana", {.disabled = disabled}));
    cluster.heal();
    EXPECT_EQ(cluster.log_in(0, "ana", "long enough").has_value(), !disabled);
  }
}

TEST(ClusterAccounts, EndingOtherSessionsEndsThoseThatTheNodeHasMissed) {
  Cluster cluster(2);
  const auto mine = cluster.log_in(0, "admin", cluster.password).value();
  cluster.partition();
  const auto missed = cluster.log_in(0, "admin", cluster.password).value();
  auto users = cluster.users(1);
  ASSERT_TRUE(cluster.world.wait(users.end_other_sessions("admin", mine.token)));
  const auto later = cluster.log_in(1, "admin", cluster.password).value();
  cluster.heal();
  for (std::size_t i = 0; i < 2; ++i) {
    EXPECT_FALSE(cluster.accounts(i).authenticate(missed.token));
    EXPECT_TRUE(cluster.accounts(i).authenticate(mine.token));
    EXPECT_TRUE(cluster.accounts(i).authenticate(later.token));
  }
}

TEST(ClusterAccounts, ARevocationOnACutOffNodeIsReportedAndDeliveredLater) {
  Cluster cluster(3);
  for (std::size_t i = 0; i < 3; ++i) cluster.write(i, put_member(node_id(i), {"n", {"http://n"}, {}, 1}));
  const auto session = cluster.log_in(0, "admin", cluster.password).value();
  auto majority = cluster.users(0);
  auto minority = cluster.users(2);
  ASSERT_TRUE(cluster.world.wait(majority.add_app_password("admin", "phone")));
  cluster.partition();
  const core::Receipt added(false);
  const core::Receipt revoked(false);
  const core::Receipt logged_out(false);
  ASSERT_TRUE(cluster.world.wait(majority.add("ana", "long enough", core::Role::kListener, added)));
  ASSERT_TRUE(cluster.world.wait(minority.remove_app_password("admin", "phone", revoked)));
  ASSERT_TRUE(cluster.world.wait(cluster.accounts(2).log_out(session.token, kNever, logged_out)));
  EXPECT_FALSE(added.unreplicated());
  EXPECT_TRUE(revoked.unreplicated());
  EXPECT_TRUE(logged_out.unreplicated());
  EXPECT_EQ(cluster.node(2).disk, cluster.view(2)->bytes);
  cluster.heal();
  EXPECT_TRUE(majority.app_passwords("admin").value().empty());
  EXPECT_FALSE(cluster.accounts(0).authenticate(session.token));
}

TEST(ClusterAccounts, ANodeThatWasCutOffForMonthsRevivesNothing) {
  Cluster cluster(2);
  const auto session = cluster.log_in(0, "admin", cluster.password).value();
  ASSERT_TRUE(cluster.accounts(0).create_user("ana", "long enough", core::Role::kListener));
  ASSERT_TRUE(cluster.accounts(0).update_user("ana", {.disabled = true}));
  cluster.partition();
  ASSERT_TRUE(cluster.world.wait(cluster.accounts(0).log_out(session.token, kNever)));
  ASSERT_TRUE(cluster.accounts(0).update_user("ana", {.disabled = false}));
  for (int i = 0; i < 2; ++i) {
    cluster.skip(std::chrono::days(60));
    ASSERT_TRUE(cluster.accounts(1).authenticate(session.token));
    cluster.skip(1s);
  }
  cluster.write(0, put_member(node_id(0), {}));  // prunes
  cluster.sync(1, 0);
  EXPECT_FALSE(cluster.accounts(0).authenticate(session.token));
  EXPECT_TRUE(cluster.accounts(0).principal_of("ana"));
}

TEST(ClusterAccounts, RevocationsNeitherFillTheDocumentNorLoseTheirEffect) {
  Cluster cluster(2);
  auto& book = cluster.accounts(0).book();
  const auto add_app_password = [&](const std::string& id) {
    return book.add_app_password("admin", {id, id, cluster.node(0).clock.wall_now(), "secret"});
  };
  const auto ended = cluster.log_in(0, "admin", cluster.password).value();
  const auto valid = cluster.log_in(0, "admin", cluster.password).value();
  ASSERT_TRUE(add_app_password("revoked"));
  ASSERT_TRUE(add_app_password("valid"));
  cluster.partition();
  ASSERT_TRUE(cluster.world.wait(cluster.accounts(0).log_out(ended.token, kNever)));
  ASSERT_TRUE(book.remove_app_password("admin", "revoked"));
  cluster.skip(std::chrono::days(1));
  cluster.write(0, [](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    for (std::size_t i = 0; i < kEndedSessionsMax; ++i) {
      delta.sessions.remove(key_of(core::sha256(std::to_string(i))), stamp);
      delta.app_passwords.put(revocation_key(app_password_key("admin", std::to_string(i))), "", stamp);
    }
    return {};
  });
  EXPECT_EQ(cluster.view(0)->state.app_passwords.entries().size(), kRevokedAppPasswordsMax + 1);
  ASSERT_FALSE(cluster.view(0)->state.sessions.was_removed(key_of(core::sha256(ended.token))));
  EXPECT_TRUE(add_app_password("new"));
  cluster.skip(1min);
  const auto recent =
      cluster.accounts(1).book().add_session(*book.user("admin"), "", cluster.node(1).clock.wall_now());
  cluster.skip(std::chrono::days(1));
  cluster.sync(1, 0);
  cluster.sync(0, 1);
  EXPECT_TRUE(cluster.equal());
  for (std::size_t i = 0; i < 2; ++i) {
    EXPECT_FALSE(cluster.accounts(i).authenticate(ended.token));
    EXPECT_TRUE(cluster.accounts(i).authenticate(valid.token));
    EXPECT_TRUE(cluster.accounts(i).authenticate(recent.value()));
    std::vector<std::string> ids;
    for (const auto& password : cluster.accounts(i).book().app_passwords("admin")) ids.push_back(password.id);
    EXPECT_EQ(ids, (std::vector<std::string>{"new", "valid"}));
  }
}

TEST(ClusterAccounts, NoDateComesFromAStamp) {
  Cluster cluster(2, 1, std::chrono::days(20));
  cluster.write(1, put_member(node_id(0), {}));
  cluster.write(1, put_absence(node_id(0), cluster.node(1).clock.wall_now()));
  cluster.sync(1, 0);
  const core::WallTime now = cluster.node(0).clock.wall_now();
  cluster.write(0, put_absence(node_id(0), now));
  EXPECT_EQ(cluster.view(0)->members.at(0).absences, std::vector{now});
}

TEST(ClusterAccounts, AnAbsenceAtAnImpossibleDateIsIgnored) {
  Cluster cluster(1);
  cluster.write(0, put_member(node_id(0), {}));
  cluster.write(0, put_note(node_id(0), MemberNote::kAbsence, "9223372036854775807 5 -9223372036854775808"));
  EXPECT_EQ(cluster.view(0)->members.at(0).absences,
            std::vector{core::WallTime(std::chrono::milliseconds(5))});
}

TEST(QuorumChange, AppliesOnANodeThatMissedThePreviousChange) {
  Cluster cluster(2);
  for (const std::uint32_t known : {3U, 4U}) {
    cluster.write(0, change_quorums({.replicas = known}));
    cluster.write(0, finish_quorum_change(cluster.view(0)->quorum_change));
    cluster.partition();
    cluster.write(0, change_quorums({.replicas = 5}));
    cluster.world.engine.run_for(1s);
    cluster.write(1, change_quorums({.replicas = known}));
    EXPECT_FALSE(cluster.view(1)->settings.changing());
    cluster.heal();
    EXPECT_EQ(cluster.view(0)->settings.replicas, known);
    EXPECT_EQ(cluster.view(0)->quorum_change.empty(), known == 3);
  }
}

TEST(ClusterAccounts, RemovedUsersDoNotCountAgainstTheLimit) {
  Cluster cluster(1);
  cluster.write(0, [](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    for (std::size_t i = 0; i < kUsersMax; ++i) delta.users.remove(std::to_string(i), stamp);
    return {};
  });
  EXPECT_TRUE(cluster.node(0).accounts->create_user("ana", "long enough", core::Role::kListener));
}

TEST(ClusterAccounts, AtTheSessionLimitALoginIsRefusedInsteadOfEndingAnothers) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.node(0).accounts->create_user("ana", "long enough", core::Role::kListener));
  const auto first = cluster.log_in(0, "admin", cluster.password);
  cluster.write(0, [](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    for (std::size_t i = 1; i < Sessions::kMax; ++i) {
      const SessionRecord record{std::to_string(i), stamp.wall() + Sessions::kLifetime, stamp};
      delta.sessions.put(key_of(core::sha256(record.user)), record.encode(), stamp);
    }
    return {};
  });
  EXPECT_EQ(cluster.log_in(0, "ana", "long enough").error(), Sessions::full());
  EXPECT_TRUE(cluster.node(0).accounts->authenticate(first->token));
  EXPECT_TRUE(cluster.log_in(0, "admin", cluster.password));
  EXPECT_FALSE(cluster.node(0).accounts->authenticate(first->token));
}

TEST(ClusterAccounts, ANodeThatWasAloneTakesItsUsersAlong) {
  Cluster cluster(1);
  Node& node = cluster.node(0);
  const kadenza::testing::TemporaryFolder folder;
  const auto executor = cluster.world.coroutines.context().get_executor();
  auto alone = services::accounts::LocalAccounts::open({folder.path(), executor, &node.clock, kCheap});
  ASSERT_TRUE(alone);
  const std::string password = (*alone)->take_generated_password().value_or("");
  ASSERT_TRUE((*alone)->create_user("ana", "long enough", core::Role::kUploader));
  const auto session = cluster.world.wait((*alone)->log_in("ana", "long enough", "home", kNever));
  ASSERT_TRUE(session);

  auto document = ClusterDocument::create(node.options(), kCluster, Settings{});
  ASSERT_TRUE(document);
  const auto accounts = ClusterAccounts::open(
      {document->get(), node.exchange.get(), {executor, &node.clock, kCheap}, folder.path()});
  ASSERT_TRUE(accounts);
  EXPECT_FALSE((*accounts)->take_generated_password());
  EXPECT_EQ((*accounts)->authenticate(session->token)->role, core::Role::kUploader);
  EXPECT_TRUE(cluster.world.wait((*accounts)->log_in("admin", password, "home", kNever)));
}

TEST(Settings, WhatDoesNotFitTogetherIsRefusedWithItsNumbers) {
  const auto refused = [](Settings settings, const std::string& said) {
    const auto checked = settings.check();
    ASSERT_FALSE(checked) << settings.text();
    EXPECT_EQ(checked.error().code, core::Errc::kInvalidArgument);
    EXPECT_NE(checked.error().detail.find(said), std::string::npos) << checked.error().detail;
  };
  refused({.replicas = 0}, "0 replicas");
  refused({.replicas = 17}, "17 replicas");
  refused({.replicas = 2, .write_quorum = 3}, "a write quorum of 3 of 2 replicas");
  refused({.write_quorum = 0}, "a write quorum of 0");
  refused({.replicas = 5, .candidates = 4}, "4 candidates for 5 replicas");
  refused({.candidates = 41}, "41 candidates");
  EXPECT_TRUE((Settings{.replicas = 1, .write_quorum = 1, .candidates = 1, .partition_bits = 0}).check());
  EXPECT_EQ(Settings::bits_for(1), 0U);
  EXPECT_EQ(Settings::bits_for(65536), 16U);
  for (const std::uint32_t count : {0U, 3U, 65535U, 1U << 25})
    EXPECT_FALSE(Settings::bits_for(count)) << count;
}

TEST(ClusterState, NoSessionIsDroppedForAnotherUsers) {
  ClusterState state;
  state.cluster = kCluster;
  const core::WallTime now{std::chrono::days(20000)};
  kadenza::testing::StampSequence clock(1);
  const crdt::Stamp stamp = clock.tick(now);
  state.users.put("ana", std::string(100, 'h'), stamp);
  for (std::size_t i = 0; i < Sessions::kMax + 100; ++i) {
    const SessionRecord record{"user " + std::to_string(i % 1000), now + std::chrono::minutes(i), stamp};
    state.sessions.put(key_of(core::sha256(std::to_string(i))), record.encode(), clock.tick(now));
  }
  for (std::size_t i = 0; i < kEndedSessionsMax + 100; ++i) {
    state.sessions.remove(key_of(core::sha256("ended " + std::to_string(i))), clock.tick(now));
  }
  state.prune(now);
  EXPECT_EQ(state.sessions.entries().size(), Sessions::kMax + 100);
  EXPECT_TRUE(state.sessions.find(key_of(core::sha256("0"))));
  EXPECT_EQ(state.sessions.removals().size(), kEndedSessionsMax);
  EXPECT_LT(state.encode().size(), kDocumentBytesMax / 2);

  state.prune(now + std::chrono::days(95));
  EXPECT_TRUE(state.sessions.entries().empty());
  EXPECT_EQ(state.sessions.removals().size(), kEndedSessionsMax) << "no revocation expires";
  EXPECT_TRUE(state.users.find("ana"));
}

TEST(ClusterState, NobodyCanLogOthersOutOrStayForEver) {
  ClusterState state;
  const core::WallTime now{std::chrono::days(20000)};
  kadenza::testing::StampSequence clock(1);
  const crdt::Stamp stamp = clock.tick(now);
  const auto log_in = [&](const std::string& token, const std::string& user, core::WallTime expires) {
    const SessionRecord record{user, expires, stamp};
    state.sessions.put(key_of(core::sha256(token)), record.encode(), clock.tick(now));
  };
  const auto is_in = [&](const std::string& token) {
    return state.sessions.find(key_of(core::sha256(token))) != nullptr;
  };
  log_in("ana's", "ana", now + std::chrono::days(1));
  for (std::size_t i = 0; i < Sessions::kMax + 100; ++i) {
    log_in(std::to_string(i), "bea", now + std::chrono::days(2) + std::chrono::minutes(i));
  }
  log_in("for ever", "eve", now + std::chrono::days(10'000));
  state.prune(now);
  EXPECT_TRUE(is_in("ana's"));
  EXPECT_EQ(state.sessions.entries().size(), 1 + Sessions::kPerUserMax);
  EXPECT_TRUE(is_in(std::to_string(Sessions::kMax + 99))) << "the last one stays";
  EXPECT_FALSE(is_in("0"));
  EXPECT_FALSE(is_in("for ever"));
}

}  // namespace
}  // namespace kadenza::distributed::cluster
