// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/dialer.hpp"

#include <algorithm>
#include <chrono>

#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "core/await_on.hpp"
#include "distributed/rpc/kademlia_driver.hpp"

namespace kadenza::distributed::connectivity {
namespace {

constexpr std::chrono::milliseconds kAddressStagger{250};
/// The addresses of a node behind NAT work only within its home, where they answer quickly.
constexpr std::chrono::milliseconds kHomeAddressStagger{20};
constexpr std::chrono::milliseconds kRelayStagger{500};

constexpr int kBridgesMax = 2;
constexpr unsigned kIpv4 = 1;
constexpr unsigned kIpv6 = 2;

unsigned ip_versions(const AddressRecord& record) {
  const auto version = [](const std::optional<kademlia::Endpoint>& endpoint) {
    if (!endpoint) return 0U;
    return endpoint->is_v4() ? kIpv4 : kIpv6;
  };
  unsigned versions = version(record.verified);
  for (const std::string& address : record.addresses) versions |= version(kademlia::Endpoint::parse(address));
  return versions;
}

/// Members with both IP versions, if this node and `other` have none in common.
std::vector<core::NodeId> bridges_to(const AddressBook& book, const AddressRecord& other) {
  std::vector<core::NodeId> bridges;
  if ((ip_versions(book.find(book.self()).value_or(AddressRecord{})) & ip_versions(other)) != 0)
    return bridges;
  for (const core::NodeId& member : book.relay_candidates()) {
    if (std::ssize(bridges) < kBridgesMax &&
        ip_versions(book.find(member).value_or(AddressRecord{})) == (kIpv4 | kIpv6))
      bridges.push_back(member);
  }
  return bridges;
}

core::Task<core::Result<rpc::OpenLink>> report_no_relay(rpc::TimePoint /*deadline*/) {
  co_return core::fail(
      core::Errc::kUnavailable,
      core::message("no_relay_available",
                    "the node is behind NAT, and no member of the cluster is reachable to relay for it"));
}

}  // namespace

std::vector<rpc::Route> Dialer::routes(const kademlia::Contact& to) const {
  const AddressRecord record = parts_.book.find(to.id).value_or(AddressRecord{});
  std::vector<rpc::Route> routes;
  for (const std::string& address : addresses_of(to, record)) {
    routes.push_back({record.unreachable() ? kHomeAddressStagger : kAddressStagger,
                      [this, address](rpc::TimePoint deadline) { return open_address(address, deadline); }});
  }
  if (parts_.relay.has_client(to.id)) {
    routes.push_back({kHomeAddressStagger, [this, id = to.id](rpc::TimePoint deadline) {
                        return open_reversed(id, parts_.book.self(), deadline);
                      }});
  } else if (record.reachability != core::Reachability::kReachable) {
    add_relay_routes(routes, to.id, record);
  } else {
    for (const core::NodeId& bridge : detours_to(to.id, record)) {
      routes.push_back({kRelayStagger, [this, id = to.id, bridge](rpc::TimePoint by) {
                          return open_relayed(id, bridge, by);
                        }});
    }
  }
  return routes;
}

std::uint64_t Dialer::routes_version(const core::NodeId& to) const {
  const auto sequence = [this](const core::NodeId& id) {
    return parts_.book.find(id).value_or(AddressRecord{}).sequence;
  };
  const std::uint64_t records = sequence(to) + sequence(parts_.book.self());
  const std::lock_guard lock(domain_mutex_);
  return records + domain_version_;
}

void Dialer::set_domain_addresses(std::vector<std::string> hosts) {
  const std::lock_guard lock(domain_mutex_);
  if (hosts == domain_hosts_) return;
  domain_hosts_ = std::move(hosts);
  ++domain_version_;
}

std::vector<std::string> Dialer::addresses_of(const kademlia::Contact& to,
                                              const AddressRecord& record) const {
  const auto own = parts_.book.find(parts_.book.self()).value_or(AddressRecord{}).addresses;
  std::vector<std::string> addresses;
  const auto add = [&](const std::string& address) {
    if (!std::ranges::contains(addresses, address)) addresses.push_back(address);
  };
  const auto last = parts_.peers.status(to.id).link;
  if (last && last->kind == rpc::Link::Kind::kDialled) add(last->endpoint.text());
  if (to.endpoint.usable() && !rpc::is_tunnel_endpoint(to.endpoint)) add(to.endpoint.text());
  if (record.verified) add(record.verified->text());
  for (const std::string& address : record.addresses) {
    // Two homes often give their nodes the same private address.
    if (!std::ranges::contains(own, address)) add(address);
  }
  // Without a relay, a node whose port has been forwarded since cannot tell us so.
  if (record.observed && parts_.relay_client.connected().empty() && !parts_.relay.has_client(to.id))
    add(record.observed->text());
  // The member may have moved since its last record; the handshake tells who is at the domain's addresses.
  if (!parts_.peers.status(to.id).error.empty() && !record.addresses.empty()) {
    const std::string known = record.verified ? record.verified->text() : record.addresses.front();
    const std::lock_guard lock(domain_mutex_);
    for (const std::string& host : domain_hosts_) add(host + ":" + known.substr(known.rfind(':') + 1));
  }
  return addresses;
}

/// Relays to a member that is reachable, but perhaps not from here: a firewall or a route may separate the
/// two. Only members with an open connection qualify, so that attempts to dial dead nodes never wait for each
/// other.
std::vector<core::NodeId> Dialer::detours_to(const core::NodeId& to, const AddressRecord& record) const {
  auto detours = bridges_to(parts_.book, record);
  const rpc::PeerStatus last = parts_.peers.status(to);
  const bool direct_failed =
      !last.error.empty() || (last.link && last.link->kind == rpc::Link::Kind::kRelayed);
  if (!detours.empty() || !direct_failed || !record.verified || record.verified->is_loopback())
    return detours;
  for (const core::NodeId& member : parts_.book.ranked()) {
    const rpc::PeerStatus status = parts_.peers.status(member);
    if (member != to && status.connected && status.link->kind == rpc::Link::Kind::kDialled)
      detours.push_back(member);
    if (std::ssize(detours) == kBridgesMax) break;
  }
  return detours;
}

std::vector<core::NodeId> Dialer::relays_of(const core::NodeId& node, const AddressRecord& record) const {
  auto relays = record.relays;
  // The record may lag behind; in a small cluster the node has the same relays as we have.
  for (const auto& own : parts_.relay_client.connected()) {
    if (!std::ranges::contains(relays, own.relay)) relays.push_back(own.relay);
  }
  std::erase(relays, parts_.book.self());
  std::erase(relays, node);
  std::ranges::stable_partition(
      relays, [this](const core::NodeId& id) { return parts_.peers.status(id).error.empty(); });
  return relays;
}

void Dialer::add_relay_routes(std::vector<rpc::Route>& routes, const core::NodeId& to,
                              const AddressRecord& record) const {
  const auto relays = relays_of(to, record);
  const std::size_t first = routes.size();
  const AddressRecord own = parts_.book.find(parts_.book.self()).value_or(AddressRecord{});
  if (own.verified) {
    for (const core::NodeId& relay : relays) {
      routes.push_back(
          {kRelayStagger, [this, to, relay](rpc::TimePoint by) { return open_reversed(to, relay, by); }});
    }
  }
  for (const core::NodeId& relay : relays) {
    routes.push_back(
        {kRelayStagger, [this, to, relay](rpc::TimePoint by) { return open_relayed(to, relay, by); }});
  }
  if (routes.size() > first && record.unreachable()) routes[first].delay = kHomeAddressStagger;
  if (record.unreachable() && own.unreachable() && parts_.relay_client.connected().empty())
    routes.insert(routes.begin(), {{}, report_no_relay});
}

Dialer::Opening Dialer::open_address(std::string address, rpc::TimePoint deadline) const {
  const auto endpoints = co_await parts_.resolver.resolve(address, deadline);
  core::Error error{core::Errc::kUnavailable, fmt::format("the name of {} cannot be resolved", address)};
  auto left = std::ssize(endpoints);
  for (const kademlia::Endpoint& endpoint : endpoints) {
    const auto now = std::chrono::steady_clock::now();
    const rpc::Route route = rpc::direct_route(endpoint);
    const rpc::TimePoint share = now + (deadline - now) / left--;
    auto opened = co_await route.open(share);
    if (opened) co_return opened;
    error = std::move(opened).error();
  }
  co_return std::unexpected(std::move(error));
}

core::Task<core::Result<v1::RelayOpenReply>> Dialer::ask(core::NodeId relay, v1::RelayOpenRequest request,
                                                         rpc::TimePoint deadline) const {
  const kademlia::Contact contact{.id = relay, .endpoint = {}};
  const core::Deadline by = parts_.clock.now() + (deadline - std::chrono::steady_clock::now());
  auto reply = co_await peers::call(parts_.peers, contact, std::move(request), by);
  if (reply) co_return reply;
  co_return core::fail(core::Errc::kUnavailable,
                       fmt::format("relay {}: {}", relay.text().substr(0, 10), reply.error().detail));
}

core::Task<core::Result<rpc::Socket>> Dialer::call_back(core::NodeId to, core::NodeId relay,
                                                        rpc::TimePoint deadline) const {
  if (relay == parts_.book.self()) co_return co_await parts_.relay.summon(to, false, deadline);
  Rendezvous::Expected expected(parts_.rendezvous);
  v1::RelayOpenRequest request;
  request.set_target(to_field(to));
  request.set_call_back_ticket(expected.ticket());
  const auto asked = co_await ask(relay, std::move(request), deadline);
  if (!asked) co_return std::unexpected(asked.error());
  auto socket = co_await expected.wait(deadline);
  if (!socket) co_return core::fail(core::Errc::kUnavailable, "the node did not call back");
  co_return std::move(*socket);
}

Dialer::Opening Dialer::open_reversed(core::NodeId to, core::NodeId relay, rpc::TimePoint deadline) const {
  const auto executor = co_await boost::asio::this_coro::executor;
  auto socket = co_await core::await_on(
      parts_.strand, [this, to, relay, deadline] { return call_back(to, relay, deadline); });
  if (!socket) co_return std::unexpected(std::move(socket).error());
  rpc::OpenLink opened{rpc::move_to(executor, std::move(*socket)), {.kind = rpc::Link::Kind::kReversed}};
  co_return opened;
}

Dialer::Opening Dialer::open_relayed(core::NodeId to, core::NodeId relay, rpc::TimePoint deadline) const {
  v1::RelayOpenRequest request;
  request.set_target(to_field(to));
  const auto reply = co_await ask(relay, std::move(request), deadline);
  if (!reply) co_return std::unexpected(reply.error());
  const auto preamble = ticket_preamble(reply->ticket());
  const auto link = parts_.peers.status(relay).link;
  if (!preamble || !link || link->kind != rpc::Link::Kind::kDialled)
    co_return core::fail(core::Errc::kUnavailable, "the node's relay accepts no connections from here");
  auto socket = co_await rpc::connect_with(*preamble, link->endpoint, deadline);
  if (!socket) co_return std::unexpected(std::move(socket).error());
  rpc::OpenLink opened{std::move(*socket), {.kind = rpc::Link::Kind::kRelayed, .relay = relay}};
  co_return opened;
}

}  // namespace kadenza::distributed::connectivity
