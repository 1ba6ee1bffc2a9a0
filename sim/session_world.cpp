// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/session_world.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <string_view>
#include <utility>

#include "core/identity.hpp"
#include "distributed/kademlia/missing_member.hpp"
#include "distributed/notices/exchange.hpp"
#include "services/listening/sessions.hpp"
#include "sim/idle.hpp"

namespace kadenza::sim {
namespace {

using core::Result;
using core::Task;
using distributed::kademlia::Contact;
using namespace std::chrono_literals;

LibraryOptions cluster_options(std::uint64_t seed, bool verbose) {
  auto options = production_options(static_cast<std::uint32_t>(2 + seed % 6));
  options.settings.partition_bits = 8;
  options.verbose = verbose;
  return options;
}

Result<core::Principal> principal_named(std::string_view user) {
  return core::Principal{.user = std::string(user), .receipt = core::Receipt(/*accepts_unreplicated=*/true)};
}

}  // namespace

/// The sessions of one MemberProcess, wired as in the program. As Peers, it counts and loses their notices.
struct SessionWorld::Node final : distributed::peers::Peers {
  Node(SessionWorld& owner, LibraryHost& machine) : world(owner), host(machine) {}

  Task<distributed::peers::Answer> call(Contact to, std::string_view path, std::string request,
                                        core::Deadline deadline) override {
    if (!process.alive()) co_return process_ended();
    ++world.notices_sent_;
    if (world.random_.chance(world.notice_loss_)) co_return core::fail(core::Errc::kUnavailable, "lost");
    co_return co_await host.peers->call(to, path, std::move(request), deadline);
  }

  std::vector<core::NodeId> members() const {
    if (world.bug_ == SessionBug::kNoHeartbeats) return {host.id};
    auto ids = process.enrolled().members();
    for (const auto& other : cluster.hosts()) {
      if (world.bug_ == SessionBug::kOnlineMedian && other.running() == nullptr) std::erase(ids, other.id);
    }
    return ids;
  }

  Task<Result<Contact>> find_contact(core::NodeId id, core::Deadline /*deadline*/) const {
    co_return cluster.peer_network().contact(id);
  }

  /// In the program, Presence does this.
  Task<void> meet_missing_members() const {
    for (std::size_t turn = 0; process.alive(); ++turn) {
      co_await cluster.timers().sleep_until(cluster.now() + distributed::kademlia::kMissingMemberInterval);
      if (process.alive()) cluster.swarm().meet_missing(host.address, turn);
    }
  }

  SessionWorld& world;
  LibraryHost& host;
  LibraryWorld& cluster = world.cluster_;
  MemberProcess& process = *host.running();
  distributed::peers::Handlers handlers = process.handlers();
  RowLibrary library{world.songs_, process.member().catch_up()};
  distributed::documents::ReplicatedStore store{process.member().documents()};
  services::notices::Hub hub{cluster.executor(), process.clock(), cluster.timers()};
  services::listening::Sessions sessions{
      {store, hub, library, process.clock(), cluster.timers(), world.random_.next(), principal_named}};
  distributed::notices::Exchange exchange{
      {hub, host.id, std::bind_front(&Node::members, this), std::bind_front(&Node::find_contact, this), *this,
       process.clock(), cluster.timers()},
      handlers};
};

SessionWorld::SessionWorld(std::uint64_t seed, const SessionOptions& options)
    : bug_(options.bug),
      cluster_(seed, cluster_options(seed, options.verbose)),
      random_(cluster_.engine().random().fork()),
      nodes_(size()) {
  const double skewed = random_.uniform();
  for (std::size_t host = 0; host < size(); ++host) {
    const auto delay = static_cast<float>(random_.between(delay_ms_max_ / 2, delay_ms_max_));
    cluster_.network().set_place(cluster_.hosts()[host].address, {.x = 1, .access_milliseconds = delay});
    const int error_ms_max = random_.chance(skewed) ? 120'000 : 20;
    clock_errors_.emplace_back(random_.between(-error_ms_max, error_ms_max) * 1ms);
    start(host);
  }
  cluster_.run_for(30s);
}

SessionWorld::~SessionWorld() {
  close_devices();
  for (std::size_t host = 0; host < size(); ++host) {
    if (is_running(host)) crash(host);
  }
  cluster_.run_for(3min);  // so that no coroutine outlives the nodes
}

void SessionWorld::start(std::size_t host) {
  auto& machine = cluster_.hosts()[host];
  cluster_.start(machine);
  cluster_.set_clock(machine, clock_errors_[host]);
  const auto& node = nodes_[host].emplace_back(std::make_unique<Node>(*this, machine));
  cluster_.peer_network().start(machine.address, node->handlers);
  cluster_.spawn(std::bind_front(&Node::meet_missing_members, node.get()));
}

void SessionWorld::crash(std::size_t host) {
  auto& node = *nodes_[host].back();
  cluster_.happened("crashes");
  cluster_.crash(node.host);
  cluster_.spawn([&node] { return node.sessions.stop(); });
  cluster_.spawn([&node] { return node.exchange.stop(); });
}

void SessionWorld::set_clock(std::size_t host, core::Duration error) {
  cluster_.happened("clock steps");
  clock_errors_[host] = error;
  if (is_running(host)) cluster_.set_clock(cluster_.hosts()[host], error);
}

core::SongId SessionWorld::new_song() {
  const auto song = std::make_shared<core::Song>();
  song->id = core::song_id(std::to_string(random_.next()), "Artist", "Album");
  song->properties.duration = random_.between(180, 300) * 1s;
  songs_.place(song);
  return song->id;
}

Task<void> SessionWorld::travel() {
  return cluster_.timers().sleep_until(cluster_.now() +
                                       random_.between(delay_ms_max_ * 9 / 10, delay_ms_max_) * 1ms);
}

Task<Result<core::ListeningSession>> SessionWorld::send(std::size_t host, std::string user,
                                                        core::SessionCommand command) {
  co_await travel();
  auto& node = *nodes_[host].back();
  if (!node.process.alive()) co_return process_ended();
  if (bug_ == SessionBug::kCommandIdIgnored) command.id = 0;
  const auto who = principal_named(user);
  auto reply = co_await node.sessions.command(*who, kOwner, command, cluster_.now() + 20s);
  if (!node.process.alive()) co_return process_ended();
  cluster_.narrate("host {}: action {} of {} with id {}: {}", host, std::to_underlying(command.action), user,
                   command.id,
                   reply ? fmt::format("{} entries", reply->entries->size()) : reply.error().detail);
  co_return reply;
}

void SessionWorld::open_devices() {
  for (std::size_t i = 0; i < devices_.size(); ++i) cluster_.spawn([this, i] { return keep_polling(i); });
}

Task<void> SessionWorld::keep_polling(std::size_t index) {
  auto& device = devices_.at(index);
  const auto who = principal_named(device.user);
  core::PollRequest request;
  request.device.id = std::to_string(index);
  request.device.following = kOwner;
  request.device.playing = true;
  while (polling_) {
    co_await cluster_.timers().sleep_until(device.frozen_until);
    const auto asked = cluster_.now();
    co_await travel();
    auto& node = *nodes_[device.host].back();
    ++request.device.sequence;
    Result<core::PollReply> reply = process_ended();
    if (node.process.alive()) reply = co_await node.sessions.poll(*who, request);
    if (!reply || !node.process.alive()) {
      device.host = random_.below(size());
      continue;
    }
    co_await travel();
    request.version = reply->version;
    if (!reply->session) {
      if (reply->session.error().code != core::Errc::kUnavailable) device.view.reset();
      continue;
    }
    const auto outward = reply->received.time_since_epoch() - asked.time_since_epoch();
    const auto back = reply->sent.time_since_epoch() - cluster_.now().time_since_epoch();
    device.view = {*reply->session, (outward + back) / 2};
    cluster_.narrate("device {} on host {}: {} entries, revision {:x}, session clock {:+} ms", index,
                     node.host.address, reply->session->entries->size(), reply->session->revision,
                     (cluster_.now().time_since_epoch() + device.view->offset -
                      SimClock(cluster_.engine()).wall_now().time_since_epoch()) /
                         1ms);
  }
}

}  // namespace kadenza::sim
