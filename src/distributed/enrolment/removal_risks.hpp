// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/error.hpp"
#include "core/health.hpp"
#include "core/ids.hpp"
#include "distributed/enrolment/membership.hpp"

/// The safety check before a member is removed. The caller gathers the facts from the cluster, and
/// check_removal() decides whether the operator must confirm.
namespace kadenza::distributed::enrolment {

/// What a node has found out before it removes a member.
struct RemovalFacts {
  Member member;
  std::vector<Member> members;  ///< all, including that one
  /// The members that answered, this node included, with the number of their undelivered documents.
  std::map<core::NodeId, std::uint64_t> online;
  core::Result<core::SongSet> songs;  ///< those that no other online member can read
  std::uint64_t held_files = 0;       ///< likewise
  /// The web authority of this node's HTTPS certificate, if `member` created it. The cluster document
  /// may lack it.
  std::optional<core::Digest> web_root;
};

/// kConflict, listing every risk with its remedy, unless the removal is safe without confirmation. Pure.
core::Result<void> check_removal(const RemovalFacts& facts);

}  // namespace kadenza::distributed::enrolment
