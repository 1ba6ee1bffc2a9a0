// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/network.hpp"
#include "distributed/identity/node_key.hpp"
#include "distributed/kademlia/endpoint.hpp"

namespace kadenza::distributed::connectivity {

/// The addresses and relays at which a node can be reached. The node signs the record, so other members can
/// pass it on but cannot alter it.
struct AddressRecord {
  static constexpr std::size_t kAddressesMax = 8;
  static constexpr std::size_t kAddressBytesMax = 261;  ///< a DNS name and a port
  static constexpr std::size_t kRelaysMax = 4;

  std::uint64_t sequence = 0;
  std::vector<std::string> addresses = {};          ///< "HOST:PORT"
  std::optional<kademlia::Endpoint> verified = {};  ///< where a member dialled back
  core::Reachability reachability = core::Reachability::kUnknown;
  bool internet = false;  ///< one of the addresses is public
  std::vector<core::NodeId> relays = {};
  /// Its router's public address with its RPC port: where it becomes reachable if its owner forwards the
  /// port.
  std::optional<kademlia::Endpoint> observed = {};

  bool unreachable() const noexcept { return reachability == core::Reachability::kUnreachable; }

  /// The first addresses that verify() accepts. Any other would make it refuse the whole record.
  static std::vector<std::string> publishable(std::vector<std::string> candidates);

  core::Result<std::string> sign(const identity::NodeKey& key) const;
  /// None unless `bytes` is a record within the limits that `node` has signed.
  static std::optional<AddressRecord> verify(std::string_view bytes, const core::NodeId& node);

  friend bool operator==(const AddressRecord&, const AddressRecord&) = default;
};

/// Convert a node id to and from a protobuf bytes field.
inline std::string to_field(const core::NodeId& id) {
  return {id.bytes.begin(), id.bytes.end()};
}
std::optional<core::NodeId> node_from(std::string_view field);

inline std::span<const std::uint8_t> bytes_of(std::string_view text) {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}

}  // namespace kadenza::distributed::connectivity
