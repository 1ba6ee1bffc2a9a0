// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/join_dialer.hpp"

#include <algorithm>
#include <chrono>

#include "core/sha256.hpp"
#include "distributed/rpc/reverse_join.hpp"

namespace kadenza::distributed::enrolment {
namespace {

constexpr std::chrono::seconds kJoinDialInterval{3};
constexpr std::chrono::seconds kJoinDialTimeout{3};

}  // namespace

core::Task<void> JoinDialer::run() {
  for (;;) {
    co_await parts_.timers.sleep_until(parts_.clock.now() + kJoinDialInterval);
    const auto addresses = co_await parts_.addresses();
    for (const std::string& address : addresses) co_await dial(address);
  }
}

core::Task<void> JoinDialer::dial(std::string address) {
  const auto view = parts_.document.view();
  const cluster::Member* own = view->find(parts_.document.self());
  if (own == nullptr) co_return;
  const core::Digest authority = core::sha256(own->authority);
  const auto endpoints =
      co_await resolver_.resolve(address, std::chrono::steady_clock::now() + kJoinDialTimeout);
  for (const kademlia::Endpoint& endpoint : endpoints) {
    auto socket =
        co_await rpc::dial_joiner(endpoint, authority, std::chrono::steady_clock::now() + kJoinDialTimeout);
    if (!socket) continue;
    const std::lock_guard lock(mutex_);
    std::erase_if(reached_, [&](const auto& one) { return one.first == address; });
    reached_.emplace(reached_.begin(), address, endpoint);
    // Not only for a joiner: one that brings a library needs a second connection, as a member.
    parts_.server.adopt(std::move(*socket), rpc::RpcServer::Origin::kAccepted);
    break;
  }
}

std::optional<kademlia::Endpoint> JoinDialer::reached(const std::vector<std::string>& addresses) const {
  const std::lock_guard lock(mutex_);
  for (const auto& [address, endpoint] : reached_) {
    if (std::ranges::count(addresses, address) > 0) return endpoint;
  }
  return std::nullopt;
}

}  // namespace kadenza::distributed::enrolment
