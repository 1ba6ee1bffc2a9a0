// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "distributed/domain/provider.hpp"
#include "distributed/domain/records.hpp"

/// Pure rules that decide which addresses the domain's DNS records should have; operations::Publisher applies
/// them. DNS itself is the shared state, so nodes that cannot reach each other still act on the same facts.
namespace kadenza::distributed::domain {

inline constexpr std::size_t kPublishedMax = 8;

struct AddressFacts {
  std::vector<std::string> published = {};
  std::set<std::string> dead = {};     ///< those that failed their HTTPS probes
  std::set<std::string> claimed = {};  ///< addresses that other members have published as theirs
  std::string own = {};                ///< this node's address, if it is reachable at the domain's port
  std::string former = {};             ///< the address that this node published before its address changed
  bool single = false;                 ///< the provider has one address for a name
  bool may_evict = false;
  bool may_detect = false;     ///< this node may be reachable, but nobody can tell it its address
  bool was_reachable = false;  ///< at its last test
  bool set_here = false;       ///< the domain was set on this node
};

struct AddressPlan {
  std::vector<std::string> addresses = {};  ///< sorted; empty: the provider detects this node's address
  bool evicts = false;                      ///< it removes another node's address

  friend bool operator==(const AddressPlan&, const AddressPlan&) = default;
};

/// Plans the domain's A records, or returns none to leave them unchanged. The last address is only ever
/// replaced, never removed.
///
/// A node that nobody could test may be behind a firewall, or be probing its own router. So it removes only
/// addresses that other members claim. If all seem dead it has the provider detect its own, but in place of
/// another member's only if it was reachable before, and as an eviction.
std::optional<AddressPlan> plan_addresses(const AddressFacts& facts);

/// The same for AAAA records. There is no detection, and the last address is removed too, because clients try
/// a dead IPv6 address before a working IPv4 one. An empty plan deletes the record.
std::optional<AddressPlan> plan_ipv6_addresses(const AddressFacts& facts);

/// The public addresses in the text of /proc/net/if_inet6 that are neither temporary nor deprecated, sorted.
std::vector<std::string> stable_ipv6_addresses(std::string_view table);

/// A name below the domain that spells its address, "k0a1b2c3d-192-168-1-5". Its record never changes, so no
/// cache can be stale.
std::string node_label(const core::NodeId& node, std::string address);
/// Creates the labels of `self` for `addresses`, and deletes its other ones and those of `removed` members.
AddressRecords plan_node_names(const AddressRecords& existing, const core::NodeId& self,
                               const std::vector<std::string>& addresses,
                               const std::vector<core::NodeId>& removed);

/// deSEC allows 300 changes a day. Each member has a fixed share of them, so the sum holds in a partition.
/// A node that has used its share of updates may still make one an hour.
bool may_update(const State& state, const core::NodeId& self, core::WallTime now);
bool may_evict(const State& state, const core::NodeId& self, core::WallTime now);
void record_change(Ledger& ledger, bool eviction, core::WallTime now);
/// The end of a Retry-After that the provider gave any member; none if it has passed.
std::optional<core::WallTime> provider_hold(const State& state, core::WallTime now);

}  // namespace kadenza::distributed::domain
