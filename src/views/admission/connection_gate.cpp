// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/admission/connection_gate.hpp"

#include <algorithm>
#include <cstdint>

#include "core/source.hpp"

namespace kadenza::views {
namespace {

/// Not loopback, link-local, RFC 1918, RFC 6598 (which VPNs use) or a unique local address.
bool is_public_peer(const ConnectionGate::Address& peer) {
  if (peer.is_loopback()) return false;
  const auto source = core::source_of(peer);
  if (source.is_v6())
    return !source.to_v6().is_link_local() && (source.to_v6().to_bytes()[0] & 0xFEU) != 0xFC;
  const auto within = [address = source.to_v4().to_uint()](std::uint32_t network, unsigned bits) {
    return (address ^ network) >> (32 - bits) == 0;
  };
  return !within(0x7F000000, 8) && !within(0x0A000000, 8) && !within(0xAC100000, 12) &&
         !within(0xC0A80000, 16) && !within(0xA9FE0000, 16) && !within(0x64400000, 10);
}

}  // namespace

ConnectionGate::ConnectionGate(const HttpLimits& limits)
    : limits_(limits), anonymous_(limits.anonymous_burst, limits.anonymous_interval) {}

bool ConnectionGate::enter(const Address& peer, core::Instant now) {
  if (!allow_anonymous(peer, now)) return false;
  const bool is_public = is_public_peer(peer);
  const auto source = core::source_of(peer);
  const std::size_t public_max = limits_.connections - limits_.connections / 4;
  const std::size_t source_max = is_public ? std::min(limits_.connections_per_public_address, public_max / 4)
                                           : limits_.connections_per_address;
  const std::scoped_lock lock(mutex_);
  if (open_ >= limits_.connections || (is_public && open_public_ >= public_max)) return false;
  if (const auto found = by_source_.find(source); found != by_source_.end() && found->second >= source_max)
    return false;
  ++by_source_[source];
  ++open_;
  if (is_public) ++open_public_;
  return true;
}

void ConnectionGate::leave(const Address& peer) {
  const std::scoped_lock lock(mutex_);
  const auto found = by_source_.find(core::source_of(peer));
  if (--found->second == 0) by_source_.erase(found);
  --open_;
  if (is_public_peer(peer)) --open_public_;
}

bool ConnectionGate::allow_anonymous(const Address& peer, core::Instant now) {
  return !is_public_peer(peer) || anonymous_.take(core::source_of(peer).to_string(), now);
}

}  // namespace kadenza::views
