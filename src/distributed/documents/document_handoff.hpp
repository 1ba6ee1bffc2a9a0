// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "core/clock.hpp"
#include "core/task.hpp"
#include "distributed/documents/copies.hpp"
#include "distributed/peers/peers.hpp"
#include "distributed/repair/hand_over.hpp"

namespace kadenza::distributed::documents {

/// Lets repair::HandOver move documents to their assigned replicas and delete the local copies. A request
/// carries the state, which the replica merges into its own. One coroutine at a time; the references outlive
/// it.
class DocumentHandoff final : public repair::HandoffSource {
 public:
  DocumentHandoff(Copies& copies, peers::Peers& peers, const core::Clock& clock)
      : copies_(copies), peers_(peers), clock_(clock) {}

  core::Task<core::Result<v1::KeepReply>> request_leases(kademlia::Contact to,
                                                         std::vector<repair::HeldCopy> copies,
                                                         std::vector<core::NodeId> instead_of) override;
  core::Task<void> delete_copy(repair::HeldCopy copy) override;

  /// The number of copies deleted so far. Thread-safe.
  std::uint64_t deleted() const noexcept { return deleted_; }

 private:
  core::Task<core::Result<std::uint32_t>> request_lease(kademlia::Contact to, repair::HeldCopy copy);

  Copies& copies_;
  peers::Peers& peers_;
  const core::Clock& clock_;
  std::atomic<std::uint64_t> deleted_{0};
};

}  // namespace kadenza::distributed::documents
