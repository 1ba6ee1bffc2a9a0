// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/admission/connection_gate.hpp"

#include <algorithm>

#include "core/private_address.hpp"
#include "core/source.hpp"

namespace kadenza::views {

ConnectionGate::ConnectionGate(const HttpLimits& limits, std::span<const core::AddressRange> trusted_proxies)
    : limits_(limits),
      trusted_proxies_(trusted_proxies),
      anonymous_(limits.anonymous_burst, limits.anonymous_interval) {}

/// source_of() unmaps IPv4, but also clears the last bit of ::1.
bool ConnectionGate::is_public_peer(const Address& peer) const {
  return !peer.is_loopback() && !core::is_private_address(core::source_of(peer)) &&
         !core::is_within(peer, trusted_proxies_);
}

std::size_t ConnectionGate::source_max(const Address& peer) const {
  return is_public_peer(peer) ? std::min(limits_.connections_per_public_address, public_max() / 4)
                              : limits_.connections_per_address;
}

bool ConnectionGate::enter(const Address& peer, core::Instant now) {
  if (!allow_anonymous(peer, now)) return false;
  const bool is_public = is_public_peer(peer);
  const auto source = core::source_of(peer);
  const std::scoped_lock lock(mutex_);
  if (open_ >= limits_.connections || (is_public && open_public_ >= public_max())) return false;
  if (const auto found = by_source_.find(source);
      found != by_source_.end() && found->second >= source_max(peer))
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

std::shared_ptr<const void> ConnectionGate::enter_poll(const Address& peer) {
  const auto source = core::source_of(peer);
  {
    const std::scoped_lock lock(mutex_);
    const auto found = polls_by_source_.find(source);
    if (polls_ >= limits_.connections / 4) return nullptr;
    if (is_public_peer(peer) && found != polls_by_source_.end() && found->second >= source_max(peer) / 4)
      return nullptr;
    ++polls_;
    ++polls_by_source_[source];
  }
  const auto release = [source](ConnectionGate* gate) {
    const std::scoped_lock lock(gate->mutex_);
    --gate->polls_;
    if (--gate->polls_by_source_.at(source) == 0) gate->polls_by_source_.erase(source);
  };
  return {this, release};
}

bool ConnectionGate::allow_anonymous(const Address& peer, core::Instant now) {
  return !is_public_peer(peer) || anonymous_.take(core::source_of(peer).to_string(), now);
}

}  // namespace kadenza::views
