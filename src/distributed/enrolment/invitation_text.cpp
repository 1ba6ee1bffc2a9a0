// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/invitation_text.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include <fmt/format.h>

#include "distributed/connectivity/addresses.hpp"
#include "distributed/kademlia/endpoint.hpp"

namespace kadenza::distributed::enrolment {
namespace {

enum class Reach : std::uint8_t { kMachine, kLocalNetwork, kInternet };

Reach reach_of(std::string_view address) {
  constexpr auto kRelay = identity::JoinToken::kRelayPrefix;
  if (address.starts_with(kRelay)) address.remove_prefix(kRelay.size());
  if (const auto endpoint = kademlia::Endpoint::parse(address)) {
    if (endpoint->is_loopback()) return Reach::kMachine;
    return connectivity::is_public(*endpoint) ? Reach::kInternet : Reach::kLocalNetwork;
  }
  const std::string_view host = address.substr(0, address.rfind(':'));
  if (host == "localhost") return Reach::kMachine;
  constexpr std::array kLocalDomains{".local", ".lan", ".home", ".internal", ".home.arpa"};
  const bool local = std::ranges::any_of(kLocalDomains, [&](const char* end) { return host.ends_with(end); });
  return local || !host.contains('.') ? Reach::kLocalNetwork : Reach::kInternet;
}

}  // namespace

std::string join_command(const identity::JoinToken& token) {
  const bool ipv6 =
      std::ranges::any_of(token.addresses, [](const std::string& one) { return one.contains('['); });
  return fmt::format("kadenza serve {} --https --port-mapping --join {}",
                     ipv6 ? "--rpc '[::]:4748' --http 0.0.0.0:4747 --http '[::]:4747'"
                          : "--rpc 0.0.0.0:4748 --http 0.0.0.0:4747",
                     token.text());
}

std::optional<core::Message> reach_warning(const identity::JoinToken& token) {
  if (token.addresses.back().starts_with(identity::JoinToken::kReversePrefix)) return std::nullopt;
  Reach widest = Reach::kMachine;
  // The cluster's domain follows the node's own addresses, and says nothing about its RPC port.
  std::string domain;
  for (const std::string& address : token.addresses) {
    const bool is_domain = address != token.addresses.front() && reach_of(address) == Reach::kInternet &&
                           !address.starts_with(identity::JoinToken::kRelayPrefix) &&
                           !kademlia::Endpoint::parse(address);
    if (is_domain) {
      domain = address;
    } else {
      widest = std::max(widest, reach_of(address));
    }
  }
  if (widest != Reach::kLocalNetwork) return std::nullopt;
  if (!domain.empty()) {
    return core::message(
        "join_token_needs_forwarding",
        "From another network, this token works only if the router forwards {} (TCP and UDP) to this node.",
        domain);
  }
  return core::message(
      "join_token_lan_only",
      "This token works only in this node's local network or VPN. For a node elsewhere, start "
      "this one with --port-mapping, or forward its RPC port and set --advertise; then invite "
      "again. If only the new machine can be reached, invite it with --address HOST:PORT.");
}

}  // namespace kadenza::distributed::enrolment
