// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <vector>

#include "distributed/replication/replicator.hpp"

namespace kadenza::distributed::replication {

// The entry node's side of claims (claims.hpp). Thread-safe; `parts` outlives each call.

struct Claimed {
  ClaimOutcome outcome;
  std::vector<placement::Candidate> at;  ///< the nodes that granted it
};

/// Claims the song at the first `quorum` live nodes, so that two uploads of it meet even when one of them
/// does not reach the first node. Waits while another upload has the claim: kConflict at the deadline.
/// kUnavailable when no node answers.
core::Task<core::Result<Claimed>> claim_song(const Replicator::Parts& parts, core::Song song,
                                             std::size_t quorum, core::Deadline deadline);

/// Makes or renews the claim at one node.
core::Task<core::Result<ClaimOutcome>> claim_at(const Replicator::Parts& parts,
                                                placement::Candidate candidate, core::Song song,
                                                core::Deadline deadline);

/// Whether every member of the cluster confirms that it has no copy of the song in `row`.
core::Task<bool> is_lost(const Replicator::Parts& parts, core::Song row, core::Song upload,
                         core::Deadline deadline);

}  // namespace kadenza::distributed::replication
