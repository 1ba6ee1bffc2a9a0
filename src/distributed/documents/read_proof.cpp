// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/documents/read_proof.hpp"

#include <algorithm>

#include "distributed/placement/order.hpp"

namespace kadenza::distributed::documents {
namespace {

const ReadReplies::Reply* reply_of(const ReadReplies& read, const core::NodeId& node) {
  const auto found = std::ranges::find(read.replies, node, &ReadReplies::Reply::from);
  return found == read.replies.end() ? nullptr : &*found;
}

/// Until a change of R is done, repair may not have made the additional copies.
std::size_t replicas_repaired(const cluster::Settings& settings) {
  return settings.changing() ? settings.previous_replicas : settings.replicas;
}

/// An acknowledged write is on W members, so it cannot hide on fewer than that.
bool leaves_no_write_quorum(const ReadReplies& read, const placement::Partition& partition,
                            const cluster::Settings& settings) {
  const auto members = read.members.size();
  const auto missing = static_cast<std::size_t>(std::ranges::count_if(
      read.members, [&](const auto& member) { return reply_of(read, member.id) == nullptr; }));
  if (missing == 0) return true;
  const auto replicas = std::min<std::size_t>(settings.replicas_in_use(), members);
  if (missing + settings.read_quorum_of(members) > replicas) return false;
  auto witnesses = read.members;
  if (replies_needed(settings, members) == 1) {
    // A single replica may have replied, from a new disk, and the other nodes never had the document.
    witnesses = placement::order(partition, read.members, settings.candidates);
    witnesses.resize(std::min(witnesses.size(), replicas));
  }
  return std::ranges::any_of(witnesses, [&](const auto& member) {
    const auto* reply = reply_of(read, member.id);
    return reply != nullptr && reply->synchronised;
  });
}

/// The other side of a partition writes to fallback replicas, which a minority knows nothing of.
bool is_in_minority(const ReadReplies& read, const cluster::Settings& settings) {
  const auto online = std::ranges::count_if(read.order, [&](const placement::Candidate& candidate) {
    return !candidate.silent || reply_of(read, candidate.contact.id) != nullptr;
  });
  return is_minority(static_cast<std::size_t>(online), read.members.size(), settings);
}

}  // namespace

bool is_synchronised(const CatchUp& catch_up, const core::NodeId& self,
                     std::vector<kademlia::Contact> members, const placement::Partition& partition,
                     const cluster::Settings& settings) {
  if (catch_up.with.empty()) return false;
  const std::size_t replicas = settings.replicas_in_use();
  // A new disk may have taken one of the copies with it.
  const auto copies = std::max<std::size_t>(replicas_repaired(settings) - (catch_up.began_empty ? 1 : 0), 1);
  std::erase_if(members, [&](const auto& member) { return member.id == self; });
  const auto unseen = [&] {
    return static_cast<std::size_t>(std::ranges::count_if(
        members, [&](const auto& member) { return !catch_up.with.contains(member.id); }));
  };
  if (unseen() < copies) return true;
  // Members that have joined since a write have pushed its replicas down the list.
  members = placement::order(partition, members, settings.candidates);
  members.resize(std::min(members.size(), 2 * replicas));
  return unseen() < copies;
}

std::size_t replies_needed(const cluster::Settings& settings, std::size_t members) {
  return settings.write_quorum == 1 ? 1 : settings.read_quorum_of(members);
}

bool is_minority(std::size_t online, std::size_t members, const cluster::Settings& settings) {
  const auto voters = std::min<std::size_t>(members, settings.candidates);
  // Exactly half is a minority too, since the other half may have a write quorum of its own. A pair is
  // exempt: it has no fallback replicas, and one of its nodes is often off.
  return voters <= 2 ? 2 * online < voters : 2 * online <= voters;
}

Proof proof_of(const ReadReplies& read, const placement::Partition& partition,
               const cluster::Settings& settings) {
  const auto needed = replies_needed(settings, read.members.size());
  const auto copies =
      static_cast<std::size_t>(std::ranges::count(read.replies, true, &ReadReplies::Reply::has_copy));
  const bool minority = is_in_minority(read, settings);
  if ((copies >= needed && !minority) || leaves_no_write_quorum(read, partition, settings))
    return Proof::kComplete;

  // The preference list forgets members that stay away, so the replicas are computed from all members.
  auto replicas = placement::order(partition, read.members, settings.candidates);
  replicas.resize(std::min<std::size_t>(replicas.size(), settings.replicas_in_use()));
  std::size_t witnesses = 0;
  std::size_t expected = 0;
  for (std::size_t rank = 0; rank < replicas.size(); ++rank) {
    const auto& replica = replicas[rank];
    const auto* reply = reply_of(read, replica.id);
    // A replica that a change of R has added can only confirm what another one says.
    const bool would_know = rank < replicas_repaired(settings) || witnesses > 0;
    if (reply != nullptr && (reply->has_copy || (reply->synchronised && would_know))) ++witnesses;
    const auto is_it = [&](const placement::Candidate& one) { return one.contact.id == replica.id; };
    if (!read.past_grace || std::ranges::any_of(read.order, is_it)) ++expected;
  }
  if (witnesses == 0) return copies > 0 ? Proof::kLastKnown : Proof::kNone;
  return !minority && witnesses >= std::min(needed, expected) ? Proof::kComplete : Proof::kLastKnown;
}

}  // namespace kadenza::distributed::documents
