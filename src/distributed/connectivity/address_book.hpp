// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/ids.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/connectivity/address_record.hpp"

namespace kadenza::distributed::connectivity {

/// In the document's settings: where the issuer of a reverse join reached this member. It stands in for the
/// member's first record, which could not reach an issuer behind NAT.
std::string join_address_key(const core::NodeId& member);

/// The members' address records, read from the cluster document. A record that is not signed by its member,
/// or is older than one seen before, is ignored. Thread-safe; `document` outlives it.
class AddressBook {
 public:
  explicit AddressBook(const cluster::ClusterDocument& document) : document_(document) {}

  const core::NodeId& self() const noexcept { return document_.self(); }
  std::optional<AddressRecord> find(const core::NodeId& member) const;
  /// This node's record as the document has it now, signed; empty when there is none.
  std::string own_bytes() const;

  /// The other members that have a record. Those likely to accept connections from anywhere come first;
  /// among equals each node has an order of its own, which spreads the load.
  std::vector<core::NodeId> ranked() const;
  /// The leading members of ranked(), which are worth trying as a relay.
  std::vector<core::NodeId> relay_candidates() const;
  /// The rest of ranked() that has a public address: its owner may have forwarded the port since its record.
  std::vector<core::NodeId> fallback_relays() const;
  /// Whether another member has a public address and is not known to be unreachable.
  bool spans_internet() const;

 private:
  struct Entry {
    std::string bytes;
    std::optional<AddressRecord> record;
  };
  /// Locks, and catches up with the document.
  std::unique_lock<std::mutex> current() const;

  const cluster::ClusterDocument& document_;
  mutable std::mutex mutex_;  ///< guards what follows
  mutable std::shared_ptr<const cluster::View> view_;
  mutable std::unordered_map<core::NodeId, Entry> entries_;
  mutable std::vector<core::NodeId> ranked_;
  mutable std::vector<core::NodeId> relay_candidates_;
  mutable bool spans_internet_ = false;
};

}  // namespace kadenza::distributed::connectivity
