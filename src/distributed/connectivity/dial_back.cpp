// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/dial_back.hpp"

#include <algorithm>
#include <chrono>

#include <boost/asio/this_coro.hpp>

#include "core/await_tuple.hpp"
#include "distributed/rpc/connection_race.hpp"
#include "distributed/rpc/udp_socket.hpp"

namespace kadenza::distributed::connectivity {
namespace {

constexpr int kDialBackAnswersWanted = 3;
constexpr std::size_t kDialBackMembersMax = 6;
constexpr int kDialBacksAtOnce = 32;
constexpr std::size_t kDialBackEndpointsMax = 16;
constexpr std::chrono::seconds kDialBackResolveTime{2};
constexpr std::chrono::seconds kDialBackConnectTime{4};
constexpr std::chrono::seconds kDialBackTimeout{12};
constexpr std::chrono::milliseconds kDialBackStagger{100};

bool same_ipv6_network(const kademlia::Endpoint& a, const kademlia::Endpoint& b) {
  return !a.is_v4() && std::equal(a.address.begin(), a.address.begin() + 8, b.address.begin());
}

}  // namespace

void DialBack::serve(peers::Handlers& handlers) {
  handlers.add<v1::DialBackRequest>([this](peers::Caller caller, v1::DialBackRequest request) {
    return answer(caller.id, std::move(request));
  });
}

core::Task<DialBack::Outcome> DialBack::test(std::vector<std::string> addresses, std::uint16_t port,
                                             std::function<void()> on_failure) {
  v1::DialBackRequest request;
  for (const std::string& address : addresses) request.add_addresses(address);
  request.set_port(port);
  // That a node in the same home can connect says nothing about members elsewhere.
  request.set_public_only(parts_.book.spans_internet());
  auto members = parts_.book.ranked();
  std::ranges::stable_partition(
      members, [this](const core::NodeId& id) { return parts_.peers.status(id).error.empty(); });
  members.resize(std::min(members.size(), kDialBackMembersMax));
  Outcome outcome;
  int answers = 0;
  for (const core::NodeId& member : members) {
    const kademlia::Contact contact{.id = member, .endpoint = {}};
    const auto reply =
        co_await peers::call(parts_.peers, contact, request, parts_.clock.now() + kDialBackTimeout);
    if (!reply) continue;
    outcome.verified = kademlia::Endpoint::parse(reply->verified());
    if (const auto seen = kademlia::Endpoint::parse(reply->observed())) outcome.observed = seen;
    outcome.reachability =
        outcome.verified ? core::Reachability::kReachable : core::Reachability::kUnreachable;
    if (outcome.verified || ++answers == kDialBackAnswersWanted) break;
    on_failure();
  }
  co_return outcome;
}

core::Task<core::Result<v1::DialBackReply>> DialBack::answer(core::NodeId caller,
                                                             v1::DialBackRequest request) {
  if (std::cmp_greater(request.addresses_size(), AddressRecord::kAddressesMax) || request.port() > UINT16_MAX)
    co_return core::fail(core::Errc::kInvalidArgument, "more than 8 addresses, or a port above 65535");
  const auto observed = observe(caller, request.port());
  auto endpoints = co_await endpoints_to_try(caller, request);
  if (*races_ >= kDialBacksAtOnce)
    co_return core::fail(core::Errc::kTooManyRequests, "too many dial-backs are in progress");
  const auto verified = co_await dial(caller, std::move(endpoints));
  v1::DialBackReply reply;
  if (verified) reply.set_verified(verified->text());
  if (observed) reply.set_observed(observed->text());
  co_return reply;
}

std::optional<kademlia::Endpoint> DialBack::observe(const core::NodeId& caller, std::uint32_t port) const {
  const auto source = parts_.server.address_of(caller);
  if (!source) return std::nullopt;
  const auto seen = rpc::from_asio({*source, static_cast<std::uint16_t>(port)});
  return is_public(seen) ? std::optional(seen) : std::nullopt;
}

core::Task<std::vector<kademlia::Endpoint>> DialBack::endpoints_to_try(core::NodeId caller,
                                                                       const v1::DialBackRequest& request) {
  std::vector<kademlia::Endpoint> endpoints;
  const auto deadline = std::chrono::steady_clock::now() + kDialBackResolveTime;
  for (const std::string& address : request.addresses()) {
    const auto found = co_await parts_.resolver.resolve(address, deadline);
    endpoints.insert(endpoints.end(), found.begin(), found.end());
  }
  // A caller whose connection we opened, or that is relayed, has no source address here.
  auto seen = observe(caller, request.port());
  if (!seen) seen = parts_.book.find(caller).value_or(AddressRecord{}).observed;
  if (seen && !std::ranges::contains(endpoints, *seen)) endpoints.push_back(*seen);
  const auto own = parts_.book.find(parts_.book.self()).value_or(AddressRecord{}).addresses;
  std::erase_if(endpoints, [&](const kademlia::Endpoint& endpoint) {
    const auto next_door = [&](const std::string& address) {
      return same_ipv6_network(endpoint, kademlia::Endpoint::parse(address).value_or(kademlia::Endpoint{}));
    };
    return !endpoint.usable() ||
           (request.public_only() && (!is_public(endpoint) || std::ranges::any_of(own, next_door)));
  });
  endpoints.resize(std::min(endpoints.size(), kDialBackEndpointsMax));
  std::ranges::stable_partition(endpoints, is_public);
  co_return endpoints;
}

core::Task<std::optional<kademlia::Endpoint>> DialBack::dial(core::NodeId node,
                                                             std::vector<kademlia::Endpoint> endpoints) {
  const auto strand = co_await boost::asio::this_coro::executor;
  const auto verified = std::make_shared<std::optional<kademlia::Endpoint>>();
  const auto ended = std::make_shared<boost::asio::steady_timer>(strand, rpc::TimePoint::max());
  rpc::ConnectionRace::Hooks hooks;
  hooks.make = [identity = parts_.identity, node](rpc::OpenLink link) {
    rpc::tls::PeerCheck check;
    check.identity = identity.get();
    check.contexts = identity->contexts();
    check.wanted = node;
    return std::make_shared<rpc::ClientConnection>(std::move(link), std::move(check), rpc::PeerTimes{},
                                                   [](const rpc::ClientConnection*, const core::Error&) {});
  };
  hooks.won = [verified](const rpc::ConnectionRace::Connection& connection) {
    *verified = connection->link().endpoint;
    connection->close({core::Errc::kUnavailable, "the dial-back has finished"});
  };
  hooks.lost = [](const core::Error&, std::optional<rpc::Refusal>) {};
  hooks.ended = [ended, races = races_] {
    --*races;
    ended->cancel();
  };
  std::vector<rpc::Route> routes;
  routes.reserve(endpoints.size());
  for (const kademlia::Endpoint& endpoint : endpoints)
    routes.push_back(rpc::direct_route(endpoint, kDialBackStagger));
  const auto race = std::make_shared<rpc::ConnectionRace>(strand, std::move(routes), kDialBackConnectTime,
                                                          std::move(hooks));
  ++*races_;
  race->start();
  co_await ended->async_wait(core::kAwaitTuple);
  race->cancel();
  co_return *verified;
}

}  // namespace kadenza::distributed::connectivity
