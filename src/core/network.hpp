// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/song_sources.hpp"
#include "core/task.hpp"

namespace kadenza::core {

/// How many leading bits two ids have in common.
inline unsigned shared_bits(const NodeId& one, const NodeId& other) {
  unsigned bits = 0;
  for (std::size_t i = 0; i < one.bytes.size() && bits == 8 * i; ++i)
    bits += static_cast<unsigned>(std::countl_zero(static_cast<std::uint8_t>(one.bytes[i] ^ other.bytes[i])));
  return bits;
}

/// Another node as this one sees it.
struct NetworkContact {
  enum class State : std::uint8_t {
    kLive,       ///< answered its last request
    kSuspected,  ///< did not answer once
    kDead,       ///< did not answer twice in a row; kept to see it come back
    kCandidate,  ///< heard of, not met yet
  };

  NodeId id;
  std::string endpoint;  ///< "192.0.2.1:4748", "[2001:db8::1]:4748"
  std::uint8_t capacity_class = 0;
  State state = State::kCandidate;
  std::optional<Duration> round_trip;  ///< smoothed
  std::optional<Duration> heard_ago;   ///< none when it did not answer the last time it was asked
};

/// The contacts that share exactly (the last bucket: at least) so many leading bits with this node's id.
struct NetworkBucket {
  unsigned shared_bits = 0;
  std::vector<NetworkContact> contacts;
  std::vector<NetworkContact> candidates;
};

/// How long answers took since the start.
struct RoundTrips {
  std::vector<std::pair<Duration, std::uint64_t>> at_most;  ///< a bound, and how many took no longer; rising
  std::uint64_t count = 0;
  Duration total{};
};

/// How this node's requests reach another member.
struct NetworkPath {
  enum class Kind : std::uint8_t {
    kNone,     ///< not connected yet, or the last attempt failed
    kDirect,   ///< whichever side opened the connection
    kRelayed,  ///< through `relay`
  };

  Kind kind = Kind::kNone;  ///< of the open connection, or of the last one if it was closed as idle
  std::optional<NodeId> relay;
  std::string error;  ///< why the last attempt to connect failed; empty if it did not
};

/// Whether other members can open a connection to a node.
enum class Reachability : std::uint8_t {
  kUnknown,  ///< no member has dialled back yet
  kReachable,
  kUnreachable,  ///< behind NAT or a firewall; it needs a relay
};

/// The forwarding of the RPC port that a node asks its router for.
struct PortMapping {
  enum class State : std::uint8_t { kOff, kSearching, kMapped, kFailed };

  State state = State::kOff;
  std::string protocol;  ///< "NAT-PMP" or "UPnP", when mapped
  std::string address;   ///< the router's external "HOST:PORT", when mapped
  std::string error;     ///< when failed

  friend bool operator==(const PortMapping&, const PortMapping&) = default;
};

/// How others reach this node.
struct Connectivity {
  Reachability reachability = Reachability::kUnknown;
  std::vector<std::string> addresses;  ///< that it publishes, "HOST:PORT"
  std::vector<NodeId> relays;          ///< connected now; unreachable and none: no member is reachable
  PortMapping port_mapping;
  std::uint64_t relayed_connections = 0;  ///< that it forwards for others now
  std::uint64_t relayed_bytes = 0;        ///< since the start
};

/// A member of the cluster, as people know it.
struct NetworkMember {
  NodeId id;
  std::string name;
  std::vector<std::string> http;  ///< URLs where listeners reach it
  bool self = false;
  bool healthy = false;                       ///< it answers calls
  bool leaving = false;                       ///< it empties itself
  std::optional<Duration> round_trip;         ///< of calls, smoothed
  std::optional<std::uint64_t> stored_bytes;  ///< none: not heard yet
  std::uint64_t capacity_bytes = 0;           ///< configured
  NetworkPath path = {};
  Reachability reachability = Reachability::kUnknown;  ///< as it publishes
  std::optional<std::uint32_t> search_shards = {};     ///< that it has indexed; none: not heard yet
};

/// The keys that begin with the same `bits` bits.
struct SongPartition {
  std::uint32_t number = 0;
  unsigned bits = 0;
  NodeId key;  ///< those bits, padded with zeros
};

/// A node in a song's preference list.
struct PlacedNode {
  enum class Role : std::uint8_t { kReplica, kFallback, kLeaving, kExtra };

  NodeId node;
  std::string name;
  bool self = false;
  Role role = Role::kFallback;
  bool online = false;
  std::optional<bool> has_copy;  ///< none: it did not answer
};

/// Where a song belongs, and where it is.
struct SongPlacement {
  SongPartition partition;
  std::vector<PlacedNode> preference_list;
};

/// This node's part in keeping listeners' documents, since the start.
struct DocumentsState {
  std::uint64_t held = 0;         ///< copies
  std::uint64_t merged = 0;       ///< brought up to date from other holders
  std::uint64_t surplus = 0;      ///< held that other nodes shall hold
  std::uint64_t handed_over = 0;  ///< dropped here, once enough holders had promised to keep them
  std::uint64_t unsafe = 0;       ///< while it leaves: those that too few others keep yet
  std::vector<Message> refused;   ///< why documents of other nodes cannot be merged
};

/// How far a node is with emptying itself before it leaves. Its own copies stay. A song and its holds count
/// as one song, and so does every other stored file.
struct Departure {
  std::uint64_t songs = 0;  ///< that it holds
  std::uint64_t bytes = 0;
  std::uint64_t safe_songs = 0;  ///< those that as many others as wanted have promised to keep
  std::uint64_t safe_bytes = 0;
  /// Those that too few others can take, as far as is known: they have no room, or are too few.
  std::uint64_t homeless_songs = 0;
  std::uint64_t documents_left = 0;     ///< that too few others keep yet
  std::uint64_t songs_in_one_zone = 0;  ///< those of `safe_songs` whose other copies share a zone
  /// All is handed off, but this node has the last copies outside one zone. It is not done unless allowed to.
  bool leaves_one_zone = false;
  bool done = false;

  friend bool operator==(const Departure&, const Departure&) = default;
};

/// What all members of the cluster agree on, since it was created.
struct NetworkSettings {
  std::uint32_t replicas = 0;      ///< nodes that hold each song
  std::uint32_t write_quorum = 0;  ///< nodes that store a song before its upload is acknowledged
  std::uint32_t candidates = 0;    ///< nodes nearest to a song among which its holders are
  std::uint32_t partitions = 0;    ///< parts into which songs fall
};

/// How this node keeps the library whole: what it still has to do, and what it did since the start.
struct RepairState {
  std::uint64_t songs = 0;  ///< that it holds
  /// Of the songs that this node looks after (it is the first live one of their holders): those of which
  /// fewer holders than wanted have a copy now.
  std::uint64_t under_replicated = 0;
  std::uint64_t bytes_to_move = 0;    ///< of songs that this node has yet to copy
  std::optional<Duration> time_left;  ///< none: nothing is left, or the rate is unknown
  std::uint64_t songs_copied = 0;
  std::uint64_t bytes_copied = 0;
  std::uint64_t copies_failed = 0;
  std::uint64_t surplus = 0;          ///< songs held that other nodes shall hold: handed over to them
  std::uint64_t handed_over = 0;      ///< dropped here, once enough holders had promised to keep them
  std::uint64_t scrubbed_bytes = 0;   ///< read from the disk and compared with their hashes
  std::uint64_t scrub_passes = 0;     ///< over all songs
  double scrub_progress = 0;          ///< of the present pass, 0 to 1
  std::uint64_t rotten = 0;           ///< songs of which the disk had lost bytes
  std::uint64_t healed = 0;           ///< those of them that were copied again
  std::vector<Message> refused_rows;  ///< why rows of other nodes cannot be merged
  DocumentsState documents;
  std::optional<Departure> departure;  ///< none: it stays
};

/// This node's part of the search index, and its searches since the start.
struct SearchState {
  std::uint32_t shards = 0;    ///< of the whole library
  std::uint32_t indexed = 0;   ///< shards that this node can search
  std::uint32_t assigned = 0;  ///< shards that it should index
  bool building = false;       ///< its index is catching up, or gaining or dropping shards
  std::uint64_t songs = 0;     ///< in the indexed shards
  std::uint64_t bytes = 0;     ///< of the index on disk
  std::uint64_t budget = 0;
  std::uint64_t local = 0;        ///< searches answered from its own index
  std::uint64_t distributed = 0;  ///< searches that needed other nodes
  std::uint64_t partial = 0;      ///< of both kinds
  std::uint64_t requests = 0;     ///< sent to other nodes for those searches
  std::uint64_t hedged = 0;       ///< those of them that were sent because another was slow
  std::uint64_t served = 0;       ///< requests of other nodes
};

/// One node's view of the network, at one moment.
struct NetworkSnapshot {
  NodeId self;
  std::string endpoint;
  double estimated_nodes = 1;          ///< this one included
  bool joined = false;                 ///< somebody answered, and the own neighbourhood is known
  bool link_suspected = false;         ///< nobody answers: this node's own link seems to be down
  std::vector<NetworkMember> members;  ///< of the cluster, this node included; in the order of ids
  std::vector<NetworkBucket> buckets;
  /// Named counters since the start. Datagrams dropped unread are "dropped_" and the reason.
  std::vector<std::pair<std::string, std::uint64_t>> traffic;
  RoundTrips round_trips;
  /// Connections between nodes that were refused since the start, by reason ("no_certificate").
  std::vector<std::pair<std::string, std::uint64_t>> refused;
  NetworkSettings settings;
  RepairState repair;
  SearchState search = {};
  Connectivity connectivity;
};

/// One request of a lookup.
struct LookupHop {
  enum class State : std::uint8_t { kAnswered, kLate, kFailed, kNotNeeded };

  NodeId id;
  std::string endpoint;
  unsigned hop = 0;               ///< 1 = from the own table
  std::optional<NodeId> told_by;  ///< who named it; none = own table
  unsigned shared_bits = 0;       ///< with the key
  State state = State::kNotNeeded;
  Duration asked_after{};        ///< since the lookup began
  std::optional<Duration> took;  ///< until its answer
};

struct LookupTrace {
  NodeId key;
  std::vector<NetworkContact> nearest;  ///< those that answered, nearest first, without this node
  std::size_t nearer_than_self = 0;     ///< how many of them are nearer than this node itself
  std::vector<LookupHop> hops;          ///< in the order of asking
  Duration took{};
};

/// The network as Views show it. Thread-safe.
class Network {
 public:
  virtual ~Network() = default;
  virtual Task<Result<NetworkSnapshot>> snapshot(Deadline deadline) = 0;
  /// Finds the nodes nearest to `key`. kTooManyRequests when too many are under way.
  virtual Task<Result<LookupTrace>> lookup(NodeId key, Deadline deadline) = 0;
  /// Asks the online nodes of the song's preference list whether they have it.
  virtual Task<Result<SongPlacement>> placement(SongId id, Deadline deadline) = 0;
  /// The nodes that are feeding the song to this one. Asks none of them.
  virtual Task<SongSources> sources(SongId id) = 0;
  /// False while this node reaches fewer storing members than the write quorum, or fewer than half of them.
  virtual bool has_quorum() const { return true; }
};

}  // namespace kadenza::core
