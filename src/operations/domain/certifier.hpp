// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <functional>
#include <optional>

#include "core/message.hpp"
#include "core/network.hpp"
#include "distributed/domain/renewal.hpp"
#include "operations/domain/store.hpp"
#include "operations/domain/web_client.hpp"

namespace kadenza::operations {

/// Orders, renews and revokes the domain's certificates by the rules of distributed/domain/renewal.hpp. On
/// the domain's strand, one call at a time.
class Certifier {
 public:
  using Progress = std::function<void(core::Message step)>;

  Certifier(DomainStore& store, DomainWebClient& web, core::Network& network)
      : store_(store), web_(web), network_(network) {}

  /// Orders a certificate. Records the attempt in this node's ledger, but does not store the certificate.
  /// kTooManyRequests while domain::order_hold() forbids an order.
  core::Task<core::Result<domain::Certificate>> order(domain::Config config, domain::Initiator initiator,
                                                      Progress progress);
  /// Runs the renewals and revocations that are due. Call it every few seconds.
  core::Task<void> maintain();

 private:
  core::Task<domain::Outcome<>> check_services(domain::Config config);
  core::Task<domain::Outcome<domain::Certificate>> validate(domain::Config config, Progress progress);
  core::Task<core::Result<void>> record(domain::Order order);
  core::Task<bool> has_settled();
  core::Task<void> renew();
  core::Task<void> revoke();

  DomainStore& store_;
  DomainWebClient& web_;
  core::Network& network_;
  std::optional<core::Instant> due_since_;
  core::Instant revoke_at_{};
  std::optional<domain::Certificate> unsaved_;  ///< issued, but the document could not be written
};

}  // namespace kadenza::operations
