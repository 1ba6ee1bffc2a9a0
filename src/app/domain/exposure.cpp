// SPDX-License-Identifier: AGPL-3.0-or-later
#include "app/domain/exposure.hpp"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "app/machine_addresses.hpp"
#include "core/blocking.hpp"
#include "core/loopback.hpp"
#include "distributed/connectivity/addresses.hpp"
#include "distributed/domain/methods.hpp"
#include "distributed/rpc/udp_socket.hpp"

namespace kadenza::app {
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

}  // namespace

core::Task<void> PortExposer::keep_mapped() {
  namespace connectivity = distributed::connectivity;
  core::Instant renew_at{};
  core::Instant reclaim_at = store_.clock.now() + kReclaimPort;
  for (;; co_await store_.sleep_for(std::chrono::seconds(1))) {
    if (!listener_ || !listener_->port_mapping || !store_.state()->config) {
      co_await unmap();
      continue;
    }
    const core::Instant now = store_.clock.now();
    if (!mapper_) {
      const auto gateways = [port = listener_->port] {
        return connectivity::home_gateways(port, connectivity::Protocols::kTcp);
      };
      mapper_ = std::make_unique<connectivity::PortMapper>(gateways, "forward the HTTPS port by hand");
      renew_at = {};
    }
    if (now < renew_at) continue;
    // The node in the same home that had the domain's port may have gone.
    const bool reclaim = now >= reclaim_at && locate().port != listener_->port;
    if (reclaim) reclaim_at = now + kReclaimPort;
    auto renew = [this, reclaim] {
      if (reclaim) mapper_->remove();
      return mapper_->renew();
    };
    const core::Duration next = co_await core::run_on(store_.blocking, std::move(renew));
    renew_at = store_.clock.now() + next;
  }
}

core::Task<void> PortExposer::unmap() {
  const auto mapper = std::move(mapper_);
  auto remove = [&mapper] { mapper->remove(); };
  if (mapper) co_await core::run_on(store_.blocking, std::move(remove));
}

bool PortExposer::is_searching() const {
  if (!listener_ || !listener_->port_mapping) return false;
  return !mapper_ || mapper_->state().state == core::PortMapping::State::kSearching;
}

std::vector<distributed::kademlia::Endpoint> PortExposer::interfaces() const {
  std::vector<distributed::kademlia::Endpoint> found;
  for (const auto& address : machine_addresses(false)) {
    const bool listens =
        !listener_ || core::is_unspecified(listener_->host) || listener_->host == address.to_string();
    if (listens && !address.is_loopback()) found.push_back(distributed::rpc::from_asio({address, 1}));
  }
  return found;
}

std::string PortExposer::lan_address() const {
  const auto all = interfaces();
  return listener_ && !all.empty() && !is_public(all.front()) ? host_of(all.front()) : "";
}

Exposure PortExposer::locate() const {
  const std::uint16_t port = listener_ ? listener_->port : 0;
  const auto mapped = distributed::kademlia::Endpoint::parse(mapper_ ? mapper_->state().address : "");
  if (is_public_v4(mapped)) return {host_of(*mapped), mapped->port, true};
  for (const auto& own : interfaces()) {
    if (is_public(own)) return {host_of(own), port, true};
  }
  const auto record = store_.cluster.connectivity().own_record();
  for (const auto& seen : {record.verified, record.observed}) {
    if (is_public_v4(seen)) return {host_of(*seen), port, false};
  }
  return {.port = port};
}

core::Task<Exposure> PortExposer::test() {
  Exposure found = locate();
  if (!listener_) found.reachable = false;
  if (!listener_ || found.address.empty()) co_return found;
  if (found.address == tested_.address && found.port == tested_.port && store_.clock.now() < test_at_)
    co_return tested_;
  found.reachable = co_await ask_members(fmt::format("{}:{}", found.address, found.port));
  if (!found.reachable && found.first_hand) found.reachable = true;
  test_at_ =
      store_.clock.now() + (found.reachable == true ? core::Duration(kRetestReachable) : kRetestOtherwise);
  tested_ = found;
  co_return found;
}

core::Task<std::optional<bool>> PortExposer::ask_members(std::string endpoint) {
  v1::DomainProbeRequest request;
  request.set_address(std::move(endpoint));
  auto members = store_.cluster.exchange().neighbours();
  members.resize(std::min(members.size(), kTestersMax));
  std::optional<bool> reachable;
  for (const auto& member : members) {
    const auto reply = co_await distributed::peers::call(store_.cluster.peers(), member, request,
                                                         store_.clock.now() + kProbeCallTimeout);
    if (reply) reachable = reply->reachable();
    if (reachable == true) break;
  }
  co_return reachable;
}

core::Task<core::Result<v1::DomainProbeReply>> PortExposer::answer(v1::DomainProbeRequest request) {
  const auto endpoint = distributed::kademlia::Endpoint::parse(request.address());
  if (!is_public_v4(endpoint) || !endpoint->usable())
    co_return core::fail(core::Errc::kInvalidArgument, "not a public IPv4 address with a port");
  if (store_.state()->certificate() == nullptr) co_return core::fail(core::Errc::kUnavailable, "no domain");
  v1::DomainProbeReply reply;
  const bool reachable = co_await web_.probe(*endpoint);
  reply.set_reachable(reachable);
  // Many routers do not forward connections from their own network.
  const std::string own = locate().address;
  if (!reachable && (own.empty() || own == host_of(*endpoint)))
    co_return core::fail(core::Errc::kUnavailable, "this node may be in the same network");
  co_return reply;
}

}  // namespace kadenza::app
