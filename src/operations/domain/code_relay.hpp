// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <string_view>

#include "core/clock.hpp"
#include "domain.pb.h"
#include "operations/cluster_access.hpp"
#include "views/code_relay.hpp"

namespace kadenza::operations {

/// Forwards sign-in and invitation codes to the member that issued them, since the domain may lead a client
/// to any node. It is both client and server of the Domain.Redeem RPC. A code names its issuer by a prefix,
/// so a wrong one costs one call at most.
class MemberCodeRelay final : public views::CodeRelay {
 public:
  /// Registers its RPC, so construct it before the cluster starts. Both arguments must outlive it.
  MemberCodeRelay(ClusterAccess& cluster, const core::Clock& clock);

  static std::string prefix_of(const core::NodeId& issuer);
  /// From now on other members may redeem this node's codes. Both must outlive the cluster's server.
  void serve(core::Accounts& accounts, core::Users& users);

  bool is_foreign(std::string_view code) const override { return issuer_of(code).has_value(); }
  core::Task<core::Result<core::Session>> redeem(std::string code, std::string client) override;
  core::Task<core::Result<core::Invitation>> find_invitation(std::string code) override;
  core::Task<core::Result<core::Session>> accept_invitation(std::string code, std::string name,
                                                            std::string password, std::string client,
                                                            core::Receipt receipt) override;

 private:
  std::optional<core::NodeId> issuer_of(std::string_view code) const;
  core::Task<core::Result<v1::DomainRedeemReply>> forward(v1::DomainRedeemRequest request);
  core::Task<core::Result<v1::DomainRedeemReply>> answer(v1::DomainRedeemRequest request,
                                                         core::Deadline deadline);

  ClusterAccess& cluster_;
  const core::Clock& clock_;
  std::atomic<core::Accounts*> accounts_ = nullptr;
  std::atomic<core::Users*> users_ = nullptr;  ///< set last
  std::atomic<int> forwarding_ = 0;
};

}  // namespace kadenza::operations
