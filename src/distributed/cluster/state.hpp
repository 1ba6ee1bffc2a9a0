// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/feature_level.hpp"
#include "core/ids.hpp"
#include "distributed/cluster/settings.hpp"
#include "distributed/crdt.hpp"
#include "services/crdt/final_map.hpp"
#include "services/crdt/lww_map.hpp"

namespace kadenza::distributed::cluster {

/// A document longer than this is refused: it fits one message between nodes with room to spare.
inline constexpr std::size_t kDocumentBytesMax = 3'500'000;
inline constexpr std::size_t kMembersMax = 1024;        ///< removed ones do not count
inline constexpr std::size_t kUsersMax = 2048;          ///< likewise
inline constexpr std::size_t kEndedSessionsMax = 8192;  ///< log-outs that are remembered

/// An enrolled node.
struct MemberRecord {
  static constexpr std::size_t kUrlsMax = 8;
  static constexpr std::size_t kUrlBytesMax = 256;

  std::string name;                    ///< for people, at most 64 bytes
  std::vector<std::string> http_urls;  ///< where listeners reach it
  core::WallTime since{};
  std::uint64_t capacity_bytes = 0;
  core::FeatureLevel feature_level = core::kFirstFeatureLevel;
  bool no_replicas = false;  ///< capacity class 0
  std::string unknown;       ///< encoded fields of later releases

  std::string encode() const;
  static core::Result<MemberRecord> decode(std::string_view bytes);
  friend bool operator==(const MemberRecord&, const MemberRecord&) = default;
};

/// A log-in, named by the SHA-256 of its token.
struct SessionRecord {
  std::string user;  ///< a key of ClusterState::users
  core::WallTime expires{};
  crdt::Stamp password;  ///< of the password with which it was opened: it ends when that changes
  core::WallTime created{};
  std::string client = {};
  std::uint64_t epoch = 0;  ///< session_epoch() at the login
  std::string unknown;      ///< encoded fields of later releases
  crdt::Writer issuer = 0;  ///< the node that opened it; 0 from older releases

  std::string encode() const;
  static core::Result<SessionRecord> decode(std::string_view bytes);
};

std::string encode_role(core::Role role);

/// The cluster document as a value: what all nodes must agree on. All parts merge commutatively,
/// associatively and idempotently, and a state with some of the entries is a delta. Pure; one owner.
struct ClusterState {
  core::Digest cluster;              ///< names the cluster; states of different clusters never merge
  std::uint32_t partition_bits = 0;  ///< fixed when the cluster is created
  crdt::LwwMap settings;
  crdt::FinalMap members;  ///< by the 32 bytes of the node's id
  crdt::LwwMap authorities;
  crdt::FinalMap users;  ///< account key -> password hash
  crdt::LwwMap roles;
  crdt::LwwMap app_passwords;
  crdt::FinalMap sessions;  ///< by the 32 bytes of the token's SHA-256
  crdt::LwwMap withheld;
  std::map<int, crdt::LwwMap> unknown;  ///< parts of later releases, by field number

  /// Nothing of the same cluster, to write a delta into.
  ClusterState nothing() const;

  /// With the previous R and W until finish_quorum_change().
  Settings agreed_settings() const;
  /// Names the last change of R and W; empty if there was none.
  std::string quorum_change() const;
  void finish_quorum_change(std::string change, crdt::Stamp stamp);
  void set_quorums(const Settings& settings, crdt::Stamp stamp);
  core::Role role_of(std::string_view user) const;
  /// The highest level that was ever set; it cannot go down.
  core::FeatureLevel feature_level() const;
  void raise_feature_level(core::FeatureLevel level, crdt::Stamp stamp);

  /// True when `other` brought anything. kConflict for the document of another cluster.
  core::Result<bool> merge(const ClusterState& other);
  crdt::Stamp newest() const;
  /// As in crdt::LwwMap, for all parts.
  void supersede(const ClusterState& current);
  void drop_after(core::WallTime moment);
  /// Drops what has ended by itself, alike on every node: expired sessions, those of removed users or changed
  /// passwords, those beyond a user's limit, and old revocations (account_entries.hpp). It counts whole days,
  /// so that nodes do it at the same moment. Removals of members and users are never forgotten.
  void prune(core::WallTime now);

  /// For anti-entropy, entries fall into buckets by a hash of their key.
  static constexpr std::size_t kBuckets = 256;
  using Buckets = std::bitset<kBuckets>;
  std::array<std::uint64_t, kBuckets> bucket_digests() const;
  /// A delta with the entries of these buckets.
  ClusterState select(const Buckets& buckets) const;

  /// Equal states have equal bytes.
  std::string encode() const;
  /// Whether decode() takes back what it was encoded to: a node that saved more could not start again.
  bool fits(std::string_view encoded) const;
  /// Fails unless each entry of this delta is well-formed and within the limits of names and values.
  core::Result<void> check_entries() const;
  /// kCorrupted, kTooLarge.
  static core::Result<ClusterState> decode(std::string_view bytes);

  friend bool operator==(const ClusterState&, const ClusterState&) = default;
};

template <class Tag>
std::string_view key_of(const core::Id<Tag>& id) {
  return {reinterpret_cast<const char*>(id.bytes.data()), id.bytes.size()};
}
template <class Id>
std::optional<Id> id_of(std::string_view key) {
  return Id::from_bytes({reinterpret_cast<const std::uint8_t*>(key.data()), key.size()});
}

}  // namespace kadenza::distributed::cluster
