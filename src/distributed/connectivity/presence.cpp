// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/presence.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/backoff.hpp"
#include "core/blocking.hpp"
#include "core/log.hpp"
#include "distributed/kademlia/missing_member.hpp"

namespace kadenza::distributed::connectivity {
namespace {

using core::Reachability;

constexpr std::chrono::seconds kPresenceTick{1};
constexpr std::chrono::seconds kAddressCheck{3};
constexpr std::chrono::seconds kOwnNameCheck{60};
constexpr std::chrono::minutes kRetest{5};
constexpr std::chrono::seconds kRetestAfterBreak{10};
constexpr core::Backoff kTestRetry{kPresenceTick, std::chrono::seconds(30)};
constexpr std::chrono::seconds kRejoinInterval{3};
constexpr core::Backoff kRepublishRetry{kPresenceTick, std::chrono::minutes(10)};
constexpr std::chrono::seconds kNoRelayWarning{10};
constexpr std::chrono::milliseconds kListedPoll{20};
constexpr int kListedPolls = 100;
constexpr std::size_t kRejoinContacts = 3;

}  // namespace

Presence::Presence(Parts parts)
    : parts_(parts),
      loopback_(parts.node.kademlia.local().is_loopback()),
      record_(parts.book.find(parts.book.self()).value_or(AddressRecord{})),
      shown_(record_) {}

void Presence::start() {
  no_relay_since_ = parts_.node.clock.now();
  // The first record is published at once: whoever joins now has no other way to learn a name.
  if (record_.sequence == 0) record_.addresses = current_addresses();
  start_loop(&Presence::follow_addresses);
  start_loop(&Presence::follow_changes);
  start_loop(&Presence::test_reachability);
  start_loop(&Presence::publish);
  start_loop(&Presence::rejoin_kademlia);
  if (parts_.port_mapper.state().state != core::PortMapping::State::kOff) start_loop(&Presence::map_port);
}

void Presence::start_loop(core::Task<void> (Presence::*loop)()) {
  parts_.tasks.spawn_restarting([this, loop] { return (this->*loop)(); }, parts_.node.clock,
                                parts_.node.timers);
}

core::Task<void> Presence::sleep_for(core::Duration time) const {
  return parts_.node.timers.sleep_until(parts_.node.clock.now() + time);
}

AddressRecord Presence::record() const {
  const std::lock_guard lock(mutex_);
  return shown_;
}

bool Presence::searching_router() const {
  return parts_.port_mapper.state().state == core::PortMapping::State::kSearching;
}

std::vector<std::string> Presence::current_addresses() const {
  auto addresses = parts_.node.addresses();
  const std::string mapped = parts_.port_mapper.state().address;
  if (!mapped.empty() && !std::ranges::contains(addresses, mapped))
    addresses.insert(addresses.begin(), mapped);
  return AddressRecord::publishable(std::move(addresses));
}

core::Task<void> Presence::follow_addresses() {
  std::vector<kademlia::Endpoint> resolved;
  core::Instant resolve_at{};
  for (;; co_await sleep_for(kAddressCheck)) {
    if (searching_router() && record_.reachability != Reachability::kUnknown) continue;
    const auto addresses = current_addresses();
    if (addresses == record_.addresses && parts_.node.clock.now() < resolve_at) continue;
    std::vector<kademlia::Endpoint> endpoints;
    bool complete = true;
    for (const std::string& address : addresses) {
      const auto found =
          co_await parts_.resolver.resolve(address, std::chrono::steady_clock::now() + kAddressCheck);
      complete = complete && !found.empty();
      endpoints.insert(endpoints.end(), found.begin(), found.end());
    }
    std::ranges::sort(endpoints);
    if (std::exchange(resolved, endpoints) != endpoints) test_at_ = {};
    resolve_at = parts_.node.clock.now() + (complete ? kOwnNameCheck : kRetestAfterBreak);
    if (addresses != record_.addresses) map_at_ = {};
    record_.addresses = addresses;
    record_.internet = std::ranges::any_of(endpoints, is_public) || (!complete && record_.internet) ||
                       (record_.verified && is_public(*record_.verified));
    addresses_known_ = true;
  }
}

core::Task<void> Presence::follow_changes() {
  std::uint64_t broken = 0;
  bool spans_internet = false;
  for (;; co_await sleep_for(kPresenceTick)) {
    const core::Instant now = parts_.node.clock.now();
    // The router may have rebooted, or have a new address.
    if (const auto count = parts_.node.peers.snapshot().broken; std::exchange(broken, count) != count) {
      test_at_ = std::min(test_at_, now + kRetestAfterBreak);
      map_at_ = std::min(map_at_, now + kPresenceTick);
    }
    if (const bool spans = parts_.book.spans_internet(); std::exchange(spans_internet, spans) != spans)
      test_at_ = {};
    const bool likely_unreachable = record_.reachability == Reachability::kUnknown && addresses_known_ &&
                                    spans_internet && !record_.internet;
    parts_.relay_client.update(!loopback_ && (record_.unreachable() || likely_unreachable));
    follow_relays();
    const std::lock_guard lock(mutex_);
    shown_ = record_;
  }
}

/// A relay that is lost stays listed until another replaces it, so that a flapping link causes no writes.
void Presence::follow_relays() {
  std::vector<core::NodeId> relays;
  for (const auto& one : parts_.relay_client.connected()) relays.push_back(one.relay);
  std::ranges::sort(relays);
  if (record_.reachability == Reachability::kReachable) {
    record_.relays.clear();
  } else if (!std::ranges::includes(record_.relays, relays)) {
    record_.relays = relays;
  }
  const core::Instant now = parts_.node.clock.now();
  if (!relays.empty() || !record_.unreachable() || loopback_) {
    no_relay_since_ = now;
    warned_ = false;
  } else if (now - no_relay_since_ > kNoRelayWarning && !std::exchange(warned_, true)) {
    core::log::warn(
        "no member of the cluster is reachable, so nodes in other networks cannot connect to this one. Start "
        "a member that has a public address, or forward the RPC port at one router (--port-mapping)");
  }
}

core::Task<void> Presence::test_reachability() {
  core::Duration back_off{};
  test_at_ = {};
  for (;; co_await sleep_for(kPresenceTick)) {
    if (!addresses_known_ || parts_.node.clock.now() < test_at_ || parts_.book.ranked().empty()) continue;
    if (searching_router() || current_addresses() != record_.addresses) continue;
    test_at_ = core::Instant::max();
    // One failure is reason enough to look for relays, but not to give up an earlier success.
    const auto outcome =
        co_await parts_.dial_back.test(record_.addresses, parts_.node.kademlia.local().port, [this] {
          if (record_.reachability == Reachability::kUnknown)
            set_reachability({Reachability::kUnreachable, {}});
        });
    const bool answered = outcome.reachability != Reachability::kUnknown;
    back_off = answered ? core::Duration() : kTestRetry.next(back_off);
    test_at_ = std::min(test_at_, parts_.node.clock.now() + (answered ? core::Duration(kRetest) : back_off));
    if (answered) set_reachability(outcome);
  }
}

void Presence::set_reachability(const DialBack::Outcome& outcome) {
  if (outcome.reachability != record_.reachability) {
    if (outcome.verified) {
      core::log::info("other members reach this node at {}", outcome.verified->text());
    } else {
      core::log::info("other members cannot connect to this node; it uses relays");
    }
  }
  record_.reachability = outcome.reachability;
  record_.verified = outcome.verified;
  if (outcome.observed) record_.observed = outcome.observed;
  if (outcome.verified && is_public(*outcome.verified)) record_.internet = true;
}

core::Task<void> Presence::map_port() {
  for (;; co_await sleep_for(kPresenceTick)) {
    if (parts_.node.clock.now() < map_at_) continue;
    const core::Duration next =
        co_await core::run_on(parts_.node.blocking, [this] { return parts_.port_mapper.renew(); });
    map_at_ = parts_.node.clock.now() + next;
  }
}

core::Task<void> Presence::publish() {
  std::string bytes = parts_.book.own_bytes();
  auto published = AddressRecord::verify(bytes, parts_.book.self());
  core::Duration back_off = kPresenceTick;
  core::Instant restore_at{};
  // The first node of a cluster lists itself a moment after its start.
  for (int polls = 0; polls < kListedPolls && !parts_.node.document.is_member(parts_.book.self()); ++polls)
    co_await sleep_for(kListedPoll);
  for (;; co_await sleep_for(kPresenceTick)) {
    if (!parts_.node.document.is_member(parts_.book.self())) continue;
    const core::Instant now = parts_.node.clock.now();
    if (record_ == published) {
      if (parts_.book.own_bytes() == bytes || now < restore_at) continue;
      // Overwritten, perhaps by a copy of this node: the two must not take turns every second.
      back_off = kRepublishRetry.next(back_off);
      restore_at = now + back_off;
    }
    // By the clock, so that it also exceeds the numbers that a restored backup has forgotten.
    const auto wall = std::max<std::int64_t>(parts_.node.clock.wall_now().time_since_epoch().count(), 0);
    const auto seen = parts_.book.find(parts_.book.self()).value_or(AddressRecord{}).sequence;
    record_.sequence = std::max({record_.sequence + 1, seen + 1, static_cast<std::uint64_t>(wall)});
    auto signed_record = record_.sign(*parts_.node.key);
    if (!signed_record) continue;
    published = record_;
    bytes = std::move(*signed_record);
    co_await parts_.node.publish(bytes);
  }
}

/// Kademlia's own seeds are asked by UDP alone, at addresses that may have changed.
core::Task<void> Presence::rejoin_kademlia() {
  for (std::size_t turn = 0;; ++turn) {
    co_await sleep_for(kRejoinInterval);
    auto members = parts_.book.ranked();
    if (members.empty()) continue;
    // The best one each time, and the others in turn.
    std::vector<core::NodeId> chosen{members.front()};
    for (std::size_t i = 1; i < std::min(kRejoinContacts, members.size()); ++i)
      chosen.push_back(members[1 + (turn * kRejoinContacts + i) % (members.size() - 1)]);
    parts_.node.kademlia.meet_if_isolated(std::move(chosen));
    constexpr std::size_t kTurns = kademlia::kMissingMemberInterval / kRejoinInterval;
    if ((turn + 1) % kTurns == 0) parts_.node.kademlia.meet_missing(std::move(members), turn / kTurns);
  }
}

}  // namespace kadenza::distributed::connectivity
