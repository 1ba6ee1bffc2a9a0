// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <mutex>
#include <set>
#include <string>
#include <string_view>

#include "distributed/cluster/document.hpp"
#include "distributed/cluster/exchange.hpp"
#include "services/accounts/invitation_ledger.hpp"

namespace kadenza::distributed::cluster {

/// Records in the cluster document whether each invitation is open or closed, so that all members learn when
/// one is used. is_closed() reads the local copy; refresh() first exchanges it with the other members, unless
/// this process opened the invitation. `document` and `exchange` must outlive it.
class DocumentLedger final : public services::accounts::InvitationLedger {
 public:
  DocumentLedger(ClusterDocument& document, ClusterExchange& exchange)
      : document_(document), exchange_(exchange) {}

  core::Result<void> open(const core::Digest& secret) override;
  core::Result<void> close(const core::Digest& secret, std::string_view taker) override;
  bool is_closed(const core::Digest& secret, std::string_view taker) const override;
  core::Task<void> refresh(core::Digest secret) override;

 private:
  core::Result<void> put(const core::Digest& secret, std::string_view state);

  ClusterDocument& document_;
  ClusterExchange& exchange_;
  std::mutex mutex_;               ///< guards the one below
  std::set<core::Digest> opened_;  ///< by this process, and not closed
};

}  // namespace kadenza::distributed::cluster
