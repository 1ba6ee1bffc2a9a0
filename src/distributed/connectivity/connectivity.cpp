// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/connectivity.hpp"

#include <algorithm>
#include <map>
#include <mutex>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/strand.hpp>

#include "core/await_on.hpp"
#include "core/blocking.hpp"
#include "core/sha256.hpp"
#include "distributed/connectivity/dialer.hpp"
#include "distributed/connectivity/kademlia_tunnel.hpp"
#include "distributed/connectivity/presence.hpp"
#include "distributed/connectivity/successor_search.hpp"
#include "distributed/identity/join_token.hpp"
#include "distributed/rpc/reverse_join.hpp"

namespace kadenza::distributed::connectivity {
namespace {

/// A node that listens on loopback has nothing for a router to forward to.
PortMapper::Gateways gateways_for(const Connectivity::Parts& parts) {
  const kademlia::Endpoint local = parts.kademlia.local();
  if (!parts.port_mapping || local.is_loopback()) return nullptr;
  return [port = local.port] { return home_gateways(port, port, Protocols::kTcpAndUdp); };
}

std::optional<core::NodeId> find_issuer(const cluster::View& view, const rpc::Preamble::Value& prefix) {
  for (const cluster::Member& member : view.members) {
    if (member.authority.empty()) continue;
    const auto fingerprint = core::sha256(member.authority);
    if (std::equal(prefix.begin(), prefix.end(), fingerprint.bytes.begin())) return member.id;
  }
  return std::nullopt;
}

core::NetworkPath path_of(const rpc::PeerStatus& status) {
  using Kind = core::NetworkPath::Kind;
  if (!status.link) return {Kind::kNone, std::nullopt, status.error};
  if (status.link->kind == rpc::Link::Kind::kRelayed) return {Kind::kRelayed, status.link->relay, {}};
  return {Kind::kDirect, std::nullopt, {}};
}

}  // namespace

struct Connectivity::State {
  explicit State(Parts given)
      : parts(std::move(given)),
        tasks(boost::asio::make_strand(parts.io), core::Background::OnException::kLog),
        book(parts.document),
        resolver(parts.blocking),
        rendezvous(tasks.strand()),
        relay({.tasks = tasks,
               .rendezvous = rendezvous,
               .bytes_per_second = parts.relay_rate,
               .is_member = [this](const core::NodeId& id) { return parts.identity->is_member(id); },
               .issuer = [this](const auto& prefix) { return find_issuer(*parts.document.view(), prefix); },
               .address =
                   [this](const core::NodeId& id) {
                     return book.find(id).value_or(AddressRecord{}).verified;
                   }}),
        relay_client({tasks, book, parts.peers, parts.server, parts.clock,
                      [this](const core::NodeId& id) { parts.kademlia.link_restored(id); }}),
        dialer({tasks.strand(), book, resolver, rendezvous, relay, relay_client, parts.peers, parts.clock}),
        dial_back({book, resolver, parts.peers, parts.server, parts.identity, parts.clock}),
        tunnel({tasks, book, dialer, relay, parts.peers, parts.kademlia, parts.clock}),
        port_mapper(gateways_for(parts)),
        presence({parts, tasks, book, resolver, dial_back, relay_client, port_mapper}) {}

  std::vector<rpc::Route> routes(const kademlia::Contact& to) {
    if (const std::lock_guard lock(offered_mutex); auto offer = offered.extract(to.id))
      return {std::move(offer.mapped())};
    return dialer.routes(to);
  }

  std::mutex offered_mutex;  ///< guards the one below
  std::map<core::NodeId, rpc::Route> offered;
  std::mutex domain_mutex;  ///< guards the name
  std::string domain_name;

  // In the order of construction: what is below uses what is above it.
  const Parts parts;
  core::Background tasks;
  AddressBook book;
  Resolver resolver;
  Rendezvous rendezvous;
  Relay relay;
  RelayClient relay_client;
  Dialer dialer;
  DialBack dial_back;
  KademliaTunnel tunnel;
  PortMapper port_mapper;
  Presence presence;
};

Connectivity::Connectivity(Parts parts) : state_(std::make_unique<State>(std::move(parts))) {
  state_->parts.peers.set_routes(
      [this](const kademlia::Contact& to) { return state_->routes(to); },
      [this](const core::NodeId& to) { return state_->dialer.routes_version(to); });
}

Connectivity::~Connectivity() = default;

void Connectivity::serve(peers::Handlers& handlers) {
  state_->relay.serve(handlers);
  state_->dial_back.serve(handlers);
  state_->tunnel.serve(handlers);
}

void Connectivity::on_preamble(const rpc::Preamble& preamble, rpc::Socket socket) {
  boost::asio::post(state_->tasks.strand(), [this, preamble, socket = std::move(socket)]() mutable {
    if (preamble.kind == rpc::Preamble::Kind::kJoin) {
      state_->relay.admit_joiner(preamble.value, std::move(socket));
    } else if (preamble.kind == rpc::Preamble::Kind::kTicket) {
      state_->rendezvous.arrive(preamble.value, std::move(socket));
    }
  });
}

void Connectivity::start() {
  boost::asio::post(state_->tasks.strand(), [this] {
    state_->tasks.spawn([this] { return state_->parts.kademlia.set_tunnel(&state_->tunnel); });
    state_->presence.start();
    const auto search = [this] {
      return search_successors(state_->parts, state_->book, state_->resolver, [this] { return cut_off(); });
    };
    state_->tasks.spawn_restarting(search, state_->parts.clock, state_->parts.timers);
  });
}

core::Task<void> Connectivity::stop() {
  co_await core::await_on(state_->tasks.strand(), [this]() -> core::Task<void> {
    state_->relay.close();
    co_await state_->tasks.stop();
    co_await state_->parts.kademlia.set_tunnel(nullptr);
  });
  co_await core::run_on(state_->parts.blocking, [this] { state_->port_mapper.remove(); });
}

std::optional<kademlia::Contact> Connectivity::contact(const core::NodeId& member) const {
  const auto record = state_->book.find(member);
  if (!record) return std::nullopt;
  return kademlia::Contact{.id = member, .endpoint = record->verified.value_or(kademlia::Endpoint{})};
}

void Connectivity::use_connection(const core::NodeId& member, rpc::Socket socket) {
  const std::lock_guard lock(state_->offered_mutex);
  state_->offered[member] = rpc::route_over(std::move(socket));
}

std::vector<std::string> Connectivity::token_addresses() const {
  auto addresses = state_->parts.addresses();
  const auto add_public = [&](const std::optional<kademlia::Endpoint>& endpoint) {
    if (endpoint && is_public(*endpoint) && !std::ranges::contains(addresses, endpoint->text()))
      addresses.insert(addresses.begin() + 1, endpoint->text());
  };
  add_public(state_->presence.record().verified);
  const auto mapped = kademlia::Endpoint::parse(state_->port_mapper.state().address);
  add_public(mapped);
  if (const std::lock_guard lock(state_->domain_mutex); !state_->domain_name.empty()) {
    const auto outside =
        mapped.value_or(state_->presence.record().verified.value_or(state_->parts.kademlia.local()));
    const std::string named = state_->domain_name + ":" + std::to_string(outside.port);
    // After the two best, where a long list of interfaces cannot push it out.
    if (!std::ranges::contains(addresses, named))
      addresses.insert(std::ranges::next(addresses.begin(), 2, addresses.end()), named);
  }
  const auto relays = state_->relay_client.connected();
  addresses.resize(std::min(addresses.size(), identity::JoinToken::kAddressesMax - relays.size()));
  for (const auto& one : relays)
    addresses.push_back(std::string(identity::JoinToken::kRelayPrefix) + one.endpoint.text());
  return addresses;
}

AddressRecord Connectivity::own_record() const {
  return state_->presence.record();
}

void Connectivity::set_domain_addresses(std::vector<std::string> hosts) {
  state_->dialer.set_domain_addresses(std::move(hosts));
}

void Connectivity::set_domain_name(std::string name) {
  const std::lock_guard lock(state_->domain_mutex);
  state_->domain_name = std::move(name);
}

bool Connectivity::cut_off() const {
  return state_->presence.record().unreachable() && state_->relay_client.connected().empty() &&
         !state_->parts.kademlia.local().is_loopback();
}

void Connectivity::describe(core::NetworkSnapshot& snapshot) const {
  const AddressRecord own = state_->presence.record();
  snapshot.connectivity = {.reachability = own.reachability,
                           .addresses = own.addresses,
                           .relays = {},
                           .port_mapping = state_->port_mapper.state(),
                           .relayed_connections = state_->relay.circuits(),
                           .relayed_bytes = state_->relay.bytes()};
  for (const auto& one : state_->relay_client.connected()) snapshot.connectivity.relays.push_back(one.relay);
  for (core::NetworkMember& member : snapshot.members) {
    member.reachability =
        member.self ? own.reachability : state_->book.find(member.id).value_or(AddressRecord{}).reachability;
    if (!member.self) member.path = path_of(state_->parts.peers.status(member.id));
  }
}

}  // namespace kadenza::distributed::connectivity
