// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/relay_client.hpp"

#include <algorithm>
#include <iterator>
#include <optional>

#include "core/backoff.hpp"
#include "distributed/connectivity/addresses.hpp"
#include "distributed/connectivity/rendezvous.hpp"

namespace kadenza::distributed::connectivity {
namespace {

constexpr int kRelaysWanted = 2;
constexpr std::chrono::seconds kFirstPollTimeout{8};
constexpr std::chrono::seconds kPollTimeout{75};
constexpr std::chrono::seconds kAcceptTimeout{5};
constexpr core::Backoff kRelayRetry{std::chrono::seconds(1), std::chrono::seconds(15)};

}  // namespace

std::vector<core::NodeId> RelayClient::usable_relays() {
  auto usable = parts_.book.relay_candidates();
  const auto current = connected();
  const bool all_fail = std::ranges::all_of(usable, [&](const core::NodeId& relay) {
    return candidates_[relay].back_off > core::Duration() &&
           !std::ranges::contains(current, relay, &Connected::relay);
  });
  if (all_fail) std::ranges::copy(parts_.book.fallback_relays(), std::back_inserter(usable));
  return usable;
}

void RelayClient::update(bool wanted) {
  const auto usable = wanted ? usable_relays() : std::vector<core::NodeId>();
  int sessions = 0;
  for (auto& [relay, candidate] : candidates_) {
    if (candidate.session.expired()) continue;
    ++sessions;
    if (std::ranges::contains(usable, relay)) continue;
    core::Background::cancel(candidate.session);
    disconnected(relay);
  }
  // Those that have not failed go first, so that a few dead ones cannot take all turns.
  auto order = usable;
  std::ranges::stable_sort(order, {}, [this](const core::NodeId& id) { return candidates_[id].retry_at; });
  for (const core::NodeId& relay : order) {
    Candidate& candidate = candidates_[relay];
    if (sessions >= kRelaysWanted) break;
    if (!candidate.session.expired() || candidate.retry_at > parts_.clock.now()) continue;
    candidate.session = parts_.tasks.spawn([this, relay] { return run(relay); });
    ++sessions;
  }
}

std::vector<RelayClient::Connected> RelayClient::connected() const {
  const std::lock_guard lock(mutex_);
  return connected_;
}

void RelayClient::disconnected(const core::NodeId& relay) {
  const std::lock_guard lock(mutex_);
  std::erase_if(connected_, [&](const Connected& one) { return one.relay == relay; });
}

core::Task<void> RelayClient::run(core::NodeId relay) {
  Candidate& candidate = candidates_[relay];
  for (;;) {
    const core::Instant began = parts_.clock.now();
    const bool answered = co_await poll(relay);
    disconnected(relay);
    if (!answered || parts_.clock.now() - began < kRelayRetry.first) break;
    candidate.back_off = {};
  }
  candidate.back_off = kRelayRetry.next(candidate.back_off);
  candidate.retry_at = parts_.clock.now() + candidate.back_off;
}

core::Task<bool> RelayClient::poll(core::NodeId relay) {
  const kademlia::Contact contact{.id = relay, .endpoint = {}};
  for (bool first = true;; first = false) {
    v1::RelayListenRequest request;
    request.set_first(first);
    const core::Deadline deadline = parts_.clock.now() + (first ? kFirstPollTimeout : kPollTimeout);
    auto reply = co_await peers::call(parts_.peers, contact, std::move(request), deadline);
    const auto link = parts_.peers.status(relay).link;
    if (!reply || !link || link->kind != rpc::Link::Kind::kDialled) co_return !first;
    // A node in the same home accepts our connections, but nobody else's.
    if (first && !is_public(link->endpoint) && std::ranges::count(parts_.book.fallback_relays(), relay) > 0)
      co_return false;
    for (const v1::RelayOffer& offer : reply->offers())
      parts_.tasks.spawn([this, offer, at = link->endpoint] { return accept(offer, at); });
    if (!first) continue;
    {
      const std::lock_guard lock(mutex_);
      connected_.push_back({relay, link->endpoint});
    }
    parts_.on_connected(relay);
  }
}

core::Task<void> RelayClient::accept(v1::RelayOffer offer, kademlia::Endpoint relay) {
  std::optional<kademlia::Endpoint> to = relay;
  if (const auto caller = node_from(offer.call_back()))
    to = parts_.book.find(*caller).value_or(AddressRecord{}).verified;
  const auto preamble = ticket_preamble(offer.ticket());
  if (!to || !preamble) co_return;
  auto socket = co_await rpc::connect_with(*preamble, *to, std::chrono::steady_clock::now() + kAcceptTimeout);
  using Origin = rpc::RpcServer::Origin;
  if (socket)
    parts_.server.adopt(std::move(*socket), offer.joiner() ? Origin::kForJoiner : Origin::kForMember);
}

}  // namespace kadenza::distributed::connectivity
