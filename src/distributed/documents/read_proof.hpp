// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <set>
#include <vector>

#include "core/ids.hpp"
#include "distributed/cluster/settings.hpp"
#include "distributed/kademlia/contact.hpp"
#include "distributed/placement/directory.hpp"
#include "distributed/placement/partition.hpp"

/// Decides whether the replies to a document read include every acknowledged write, and whether missing
/// copies prove that the document does not exist (docs/design/replication.md). The functions are pure.
namespace kadenza::distributed::documents {

struct ReadReplies {
  struct Reply {
    core::NodeId from;
    bool has_copy = false;      ///< other than one that was begun without the earlier state
    bool synchronised = false;  ///< is_synchronised() on that node
  };
  std::vector<Reply> replies;
  /// The preference list; nodes that failed to reply are marked silent.
  placement::Order order;
  /// Every storing member of the cluster, online or not.
  std::vector<kademlia::Contact> members;
  /// This node has run for the grace period, so members that `order` lacks have been replaced by repair.
  bool past_grace = false;
};

/// How far one node's repair has come since it started.
struct CatchUp {
  std::set<core::NodeId> with;  ///< it has fetched all that these nodes had for it
  bool began_empty = false;     ///< it is a new member, or has a new disk
};

/// Whether a missing copy on `self` is evidence that the document does not exist. It is if the nodes that it
/// has not caught up with are too few to have all copies of a document of this partition. `members` as in
/// ReadReplies.
bool is_synchronised(const CatchUp& catch_up, const core::NodeId& self,
                     std::vector<kademlia::Contact> members, const placement::Partition& partition,
                     const cluster::Settings& settings);

enum class Proof {
  kNone,       ///< nobody who replied would know the document
  kLastKnown,  ///< a copy, or a replica's word that it has none; acknowledged changes may be missing
  kComplete,
};

/// How many nodes must reply before a document is edited. A write quorum of 1 is chosen to keep working with
/// one node, so it needs one.
std::size_t replies_needed(const cluster::Settings& settings, std::size_t members);

/// Whether the online nodes are a minority. Only the C nearest members count, because a node of a large
/// cluster knows no more.
bool is_minority(std::size_t online, std::size_t members, const cluster::Settings& settings);

Proof proof_of(const ReadReplies& read, const placement::Partition& partition,
               const cluster::Settings& settings);

}  // namespace kadenza::distributed::documents
