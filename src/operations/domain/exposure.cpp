// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/domain/exposure.hpp"

#include <algorithm>
#include <chrono>
#include <fstream>
#include <iterator>

#include <fmt/format.h>

#include "core/blocking.hpp"
#include "core/loopback.hpp"
#include "distributed/connectivity/addresses.hpp"
#include "distributed/domain/methods.hpp"
#include "distributed/domain/publishing.hpp"
#include "distributed/rpc/udp_socket.hpp"
#include "net/machine_addresses.hpp"
#include "operations/cluster_access.hpp"
#include "operations/container.hpp"

namespace kadenza::operations {
namespace {

using distributed::connectivity::is_public;

constexpr std::chrono::minutes kRetestReachable{5};
constexpr std::chrono::seconds kRetestOtherwise{30};
constexpr std::chrono::minutes kReclaimPort{10};
constexpr std::chrono::seconds kProbeCallTimeout{8};
constexpr std::size_t kTestersMax = 4;

std::string host_of(const distributed::kademlia::Endpoint& endpoint) {
  return distributed::rpc::to_asio(endpoint).address().to_string();
}

bool is_public_v4(const std::optional<distributed::kademlia::Endpoint>& endpoint) {
  return endpoint && endpoint->is_v4() && is_public(*endpoint);
}

std::vector<std::string> own_ipv6_addresses() {
  std::ifstream table("/proc/net/if_inet6");
  return domain::stable_ipv6_addresses(std::string(std::istreambuf_iterator<char>(table), {}));
}

/// Only a node with IPv6 outside the home's prefix, usually a /56, meets the router's firewall.
bool can_test_ipv6(const distributed::kademlia::Endpoint& target) {
  constexpr int kHomePrefixBytes = 7;
  const auto own = own_ipv6_addresses();
  return !own.empty() && std::ranges::none_of(own, [&target](const std::string& address) {
    const auto self = endpoint_at(address, target.port);
    return self && std::equal(target.address.begin(), target.address.begin() + kHomePrefixBytes,
                              self->address.begin());
  });
}

}  // namespace

std::optional<distributed::kademlia::Endpoint> endpoint_at(const std::string& address, std::uint32_t port) {
  return distributed::kademlia::Endpoint::parse(address.contains(':') ? fmt::format("[{}]:{}", address, port)
                                                                      : fmt::format("{}:{}", address, port));
}

void PortExposer::set_listeners(std::vector<HttpsListener> listeners) {
  listeners_ = std::move(listeners);
  std::ranges::stable_partition(listeners_, [](const HttpsListener& one) { return !one.host.contains(':'); });
  if (!listeners_.empty()) listener_ = listeners_.front();
}

bool PortExposer::listens_at(const std::string& address, std::uint32_t port) const {
  return std::ranges::any_of(listeners_, [&](const HttpsListener& one) {
    return one.port == port &&
           (one.host == address || one.host == (address.contains(':') ? "::" : "0.0.0.0"));
  });
}

std::uint16_t PortExposer::outside_port() const {
  if (!listener_) return 0;
  const auto state = store_.state();
  return state->config && state->config->port_chosen() ? static_cast<std::uint16_t>(state->config->port())
                                                       : listener_->port;
}

bool PortExposer::is_behind_second_nat() const {
  const auto mapped = distributed::kademlia::Endpoint::parse(mapper_ ? mapper_->state().address : "");
  return mapped && !is_public(*mapped);
}

core::Task<void> PortExposer::keep_mapped() {
  namespace connectivity = distributed::connectivity;
  core::Instant renew_at{};
  std::uint16_t external = 0;
  core::Instant reclaim_at = store_.clock.now() + kReclaimPort;
  for (;; co_await store_.sleep_for(std::chrono::seconds(1))) {
    if (!listener_ || !listener_->port_mapping || !store_.state()->config) {
      co_await unmap();
      continue;
    }
    if (std::exchange(external, outside_port()) != outside_port()) co_await unmap();
    const core::Instant now = store_.clock.now();
    if (!mapper_) {
      const auto gateways = [port = listener_->port, external] {
        return connectivity::home_gateways(port, external, connectivity::Protocols::kTcp);
      };
      mapper_ = std::make_unique<connectivity::PortMapper>(gateways, "forward the HTTPS port by hand");
      renew_at = {};
    }
    if (now < renew_at) continue;
    // The node in the same home that had the domain's port may have gone.
    const bool reclaim = now >= reclaim_at && locate().port != external;
    if (reclaim) reclaim_at = now + kReclaimPort;
    const core::Duration next = co_await core::run_on(store_.blocking, [this, reclaim] {
      if (reclaim) mapper_->remove();
      return mapper_->renew();
    });
    renew_at = store_.clock.now() + next;
  }
}

core::Task<void> PortExposer::unmap() {
  const auto mapper = std::move(mapper_);
  if (mapper) co_await core::run_on(store_.blocking, [&mapper] { mapper->remove(); });
}

bool PortExposer::is_searching() const {
  if (!listener_ || !listener_->port_mapping) return false;
  return !mapper_ || mapper_->state().state == core::PortMapping::State::kSearching;
}

std::vector<distributed::kademlia::Endpoint> PortExposer::interfaces() const {
  std::vector<distributed::kademlia::Endpoint> found;
  for (const auto& address : net::machine_addresses(false)) {
    const bool listens =
        !listener_ || core::is_unspecified(listener_->host) || listener_->host == address.to_string();
    if (listens && !address.is_loopback()) found.push_back(distributed::rpc::from_asio({address, 1}));
  }
  return found;
}

std::string PortExposer::lan_address() const {
  if (listener_ && listener_->published) return listener_->published->address;
  if (has_only_container_addresses()) return "";
  const auto all = interfaces();
  return listener_ && !all.empty() && !is_public(all.front()) ? host_of(all.front()) : "";
}

Exposure PortExposer::locate() const {
  const std::uint16_t port = outside_port();
  const auto mapped = distributed::kademlia::Endpoint::parse(mapper_ ? mapper_->state().address : "");
  if (is_public_v4(mapped)) return {host_of(*mapped), mapped->port, true};
  for (const auto& own : interfaces()) {
    if (!is_public(own)) continue;
    return {host_of(own), !listener_ || listens_at(host_of(own), port) ? port : listener_->port, true};
  }
  const auto record = cluster_.connectivity().own_record();
  for (const auto& seen : {record.verified, record.observed}) {
    if (is_public_v4(seen)) return {host_of(*seen), port, false};
  }
  return {.port = port};
}

core::Task<Exposure> PortExposer::test() {
  Exposure found = locate();
  if (!listener_) found.reachable = false;
  if (!listener_ || found.address.empty()) co_return found;
  co_return co_await retest(found, ipv4_test_);
}

core::Task<Exposure> PortExposer::test_ipv6() {
  const auto state = store_.state();
  Exposure found;
  found.port = static_cast<std::uint16_t>(state->config ? state->config->port() : 0);
  const auto own = own_ipv6_addresses();
  const auto served = std::ranges::find_if(own, [&](const auto& one) { return listens_at(one, found.port); });
  if (served == own.end()) co_return found;
  // Not first-hand: most routers block inbound IPv6.
  found.address = *served;
  co_return co_await retest(found, ipv6_test_);
}

core::Task<Exposure> PortExposer::retest(Exposure found, Test& last) {
  if (found.address == last.result.address && found.port == last.result.port && store_.clock.now() < last.due)
    co_return last.result;
  const auto endpoint = endpoint_at(found.address, found.port);
  if (endpoint) found.reachable = co_await ask_members(endpoint->text());
  if (!found.reachable && found.first_hand) found.reachable = true;
  last.due =
      store_.clock.now() + (found.reachable == true ? core::Duration(kRetestReachable) : kRetestOtherwise);
  last.result = found;
  co_return found;
}

core::Task<std::optional<bool>> PortExposer::ask_members(std::string endpoint) {
  v1::DomainProbeRequest request;
  request.set_address(std::move(endpoint));
  auto members = cluster_.exchange().neighbours();
  members.resize(std::min(members.size(), kTestersMax));
  std::optional<bool> reachable;
  for (const auto& member : members) {
    const auto reply = co_await distributed::peers::call(cluster_.peers(), member, request,
                                                         store_.clock.now() + kProbeCallTimeout);
    if (reply) reachable = reply->reachable();
    if (reachable == true) break;
  }
  co_return reachable;
}

core::Task<core::Result<v1::DomainProbeReply>> PortExposer::answer(v1::DomainProbeRequest request) {
  const auto endpoint = distributed::kademlia::Endpoint::parse(request.address());
  if (!endpoint || !is_public(*endpoint))
    co_return core::fail(core::Errc::kInvalidArgument, "not a public address with a port");
  if (store_.state()->certificate() == nullptr) co_return core::fail(core::Errc::kUnavailable, "no domain");
  if (!endpoint->is_v4() && !can_test_ipv6(*endpoint))
    co_return core::fail(core::Errc::kUnavailable, "this node has no IPv6 address in another network");
  v1::DomainProbeReply reply;
  const bool reachable = co_await web_.probe(*endpoint);
  reply.set_reachable(reachable);
  // Many routers do not forward connections from their own network.
  const std::string own = locate().address;
  if (!reachable && endpoint->is_v4() && (own.empty() || own == host_of(*endpoint)))
    co_return core::fail(core::Errc::kUnavailable, "this node may be in the same network");
  co_return reply;
}

}  // namespace kadenza::operations
