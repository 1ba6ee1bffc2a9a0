// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/successor_search.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "distributed/rpc/client_connection.hpp"

namespace kadenza::distributed::connectivity {
namespace {

constexpr std::size_t kSuccessorAddressesMax = 3;
constexpr std::chrono::seconds kSuccessorSearchInterval{10};
constexpr std::chrono::seconds kIdentifyTimeout{4};

/// Who listens there, if it passes the checks of any member's handshake.
core::Task<std::optional<core::NodeId>> identify(const rpc::tls::TlsIdentity& own, kademlia::Endpoint at) {
  const auto deadline = std::chrono::steady_clock::now() + kIdentifyTimeout;
  const rpc::Route route = rpc::direct_route(at);
  auto link = co_await route.open(deadline);
  if (!link) co_return std::nullopt;
  rpc::tls::PeerCheck check;
  check.identity = &own;
  check.contexts = own.contexts();
  const auto connection =
      std::make_shared<rpc::ClientConnection>(std::move(*link), std::move(check), rpc::PeerTimes{},
                                              [](const rpc::ClientConnection*, const core::Error&) {});
  const auto opened = co_await connection->open(deadline);
  if (!opened) co_return std::nullopt;
  connection->close({core::Errc::kUnavailable, "the node is identified"});
  co_return connection->peer();
}

core::Task<void> look_for_successor(const Connectivity::Parts& node, Resolver& resolver,
                                    std::string address) {
  const auto endpoints =
      co_await resolver.resolve(address, std::chrono::steady_clock::now() + kIdentifyTimeout);
  for (const kademlia::Endpoint& endpoint : endpoints) {
    const auto id = co_await identify(*node.identity, endpoint);
    if (!id || node.document.is_member(*id)) continue;
    const kademlia::Contact successor{.id = *id, .endpoint = endpoint};
    (void)co_await node.compare_with(successor);  // a failure is retried in a later round
  }
}

}  // namespace

std::vector<std::string> successor_addresses(const AddressRecord& record) {
  std::vector<std::string> found;
  const auto add = [&](const std::string& address) {
    const auto endpoint = kademlia::Endpoint::parse(address);
    const bool outside = endpoint ? is_public(*endpoint) : record.internet;
    if (outside && found.size() < kSuccessorAddressesMax && std::ranges::count(found, address) == 0)
      found.push_back(address);
  };
  if (record.verified) add(record.verified->text());
  if (record.observed) add(record.observed->text());
  std::ranges::for_each(record.addresses, add);
  return found;
}

core::Task<void> search_successors(const Connectivity::Parts& node, const AddressBook& book,
                                   Resolver& resolver, std::function<bool()> cut_off) {
  for (std::size_t turn = 0;; ++turn) {
    co_await node.timers.sleep_until(node.clock.now() + kSuccessorSearchInterval);
    if (!cut_off() || node.document.is_removed(book.self())) continue;
    const auto relays = book.relay_candidates();
    if (relays.empty()) continue;
    const auto addresses =
        successor_addresses(book.find(relays[turn % relays.size()]).value_or(AddressRecord{}));
    for (const std::string& address : addresses) co_await look_for_successor(node, resolver, address);
  }
}

}  // namespace kadenza::distributed::connectivity
