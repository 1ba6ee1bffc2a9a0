// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/enrolled.hpp"

#include <utility>

#include <boost/asio/strand.hpp>

#include "core/check.hpp"
#include "core/features.hpp"
#include "core/sha256.hpp"
#include "distributed/cluster/state.hpp"
#include "sim/mortal_peers.hpp"

namespace kadenza::sim {

namespace cluster = distributed::cluster;

namespace {

template <class T>
T sound(core::Result<T> result) {
  KADENZA_CHECK(result.has_value());
  return std::move(*result);
}

/// Of a member that has finished joining.
cluster::MemberRecord record_of(const distributed::kademlia::Contact& member, const core::Clock& clock) {
  return {
      .name = member.id.text().substr(0, 8),
      .http_urls = {"http://" + member.endpoint.text()},
      .since = clock.wall_now(),
      .capacity_bytes = member.capacity_class == 0 ? 0 : std::uint64_t{1} << (29U + member.capacity_class),
      .feature_level = core::kFeatureLevel,
      .no_replicas = member.capacity_class == 0};
}

}  // namespace

std::string found_cluster(std::span<const distributed::kademlia::Contact> members,
                          const cluster::Settings& settings, const core::Clock& clock) {
  const auto nowhere = [](std::string_view) { return core::Result<void>(); };
  const auto document =
      sound(cluster::ClusterDocument::create({.self = members.front().id, .clock = &clock, .save = nowhere},
                                             core::sha256("a simulated cluster"), settings));
  const auto enrol_all = [&](const cluster::ClusterState& now, distributed::crdt::Stamp stamp,
                             cluster::ClusterState& delta) -> core::Result<void> {
    for (const auto& member : members) {
      KADENZA_TRY_VOID(cluster::put_member(member.id, record_of(member, clock))(now, stamp, delta));
    }
    return {};
  };
  KADENZA_CHECK(document->write(enrol_all).has_value());
  return document->view()->bytes;
}

Enrolled::Enrolled(Parts parts)
    : parts_(std::move(parts)),
      document_(sound(
          cluster::ClusterDocument::open({.self = parts_.self.id,
                                          .clock = &parts_.clock,
                                          .save = [this](std::string_view bytes) { return save(bytes); }},
                                         parts_.saved))),
      exchange_({.document = *document_,
                 .peers = parts_.peers,
                 .clock = parts_.clock,
                 .timers = parts_.timers,
                 .random = parts_.random,
                 .blocking = parts_.executor,
                 .contacts = parts_.contacts}),
      membership_(*document_, parts_.executor, [this] { return exchange_.spread(); }),
      loop_(boost::asio::make_strand(parts_.executor)) {}

void Enrolled::start() {
  const auto view = document_->view();
  if (const auto* own = view->find(parts_.self.id); own != nullptr && own->pending()) {
    auto write = cluster::put_member(parts_.self.id, record_of(parts_.self, parts_.clock));
    KADENZA_CHECK(document_->write(write).has_value());
  }
  loop_.spawn([this] { return exchange_.run(); });
}

core::Result<void> Enrolled::save(std::string_view bytes) {
  if (!parts_.alive) return process_ended();
  parts_.saved = bytes;
  return {};
}

std::vector<core::NodeId> Enrolled::members() const {
  std::vector<core::NodeId> ids;
  const auto view = document_->view();
  for (const auto& member : view->members) ids.push_back(member.id);
  return ids;
}

bool Enrolled::knows(const Enrolled& other) const {
  auto mine = sound(cluster::ClusterState::decode(document_->view()->bytes));
  const auto theirs = sound(cluster::ClusterState::decode(other.document_->view()->bytes));
  return !sound(mine.merge(theirs));
}

}  // namespace kadenza::sim
