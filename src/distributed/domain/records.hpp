// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "distributed/cluster/document.hpp"
#include "domain.pb.h"
#include "services/accounts/account_keys.hpp"

/// Reads and writes the domain's settings, certificates and rate-limit ledgers in the cluster document
/// (docs/guides/https.md). A returned Write takes effect when the caller passes it to the document. Nothing
/// in this namespace does I/O or reads a clock.
namespace kadenza::distributed::domain {

using Config = v1::DomainConfig;
using Certificate = v1::DomainCertificate;
using Order = v1::DomainOrder;
using Ledger = v1::DomainLedger;
using Keys = std::shared_ptr<const services::accounts::AccountKeys>;

inline core::WallTime from_ms(std::int64_t milliseconds) {
  return core::WallTime(std::chrono::milliseconds(milliseconds));
}
inline std::int64_t to_ms(core::WallTime time) {
  return time.time_since_epoch().count();
}
/// "2027-01-31 09:30 UTC".
std::string time_text(core::WallTime time);

/// Whether a certificate or an order is for this name at this authority.
template <class Record>
bool belongs_to(const Record& record, const Config& config) {
  return record.name() == config.name() && record.acme_directory() == config.acme_directory();
}

/// The domain's entries in the cluster document, unsealed.
struct State {
  std::optional<Config> config;
  /// What revocations need of a removed domain's settings. It has no token.
  std::optional<Config> retired;
  /// Each has its own key, so that two nodes that renew at once overwrite nothing.
  std::map<std::string, Certificate> certificates;
  std::map<core::NodeId, Ledger> ledgers;  ///< of removed members too
  std::map<core::NodeId, v1::DomainNode> nodes;
  std::size_t members = 0;
  std::uint64_t removals = 0;  ///< members that were ever removed
  bool locked = false;         ///< an entry is sealed with a key that this node lacks

  /// The newest certificate for `wanted`, valid or not; null if there is none.
  const Certificate* certificate_for(const Config& wanted) const;
  const Certificate* certificate() const { return config ? certificate_for(*config) : nullptr; }
  /// Zero without a certificate.
  core::WallTime certificate_end() const {
    return from_ms(certificate() != nullptr ? certificate()->not_after_ms() : 0);
  }
  const Ledger& ledger_of(const core::NodeId& node) const;
};

State read_state(const cluster::View& view, const services::accounts::AccountKeys& keys);

using Write = cluster::ClusterDocument::Write;

/// Also stores `certificate`, if any, in the same write.
Write put_config(Keys keys, const Config& config, const std::optional<Certificate>& certificate);
/// Writes nothing if the domain was removed meanwhile.
Write put_certificate(Keys keys, const Certificate& certificate);
Write remove_certificate(std::string key);
/// Keeps the ledgers, because the rate limits outlast the domain, and the certificates that a removed member
/// holds, until they are revoked.
Write remove_domain(Keys keys, const State& state);
Write put_node(core::NodeId node, const v1::DomainNode& record);
Write change_ledger(core::NodeId node, std::function<void(Ledger&)> change);
/// Re-encrypts the entries that are sealed with a key older than the previous one. Never wins against a
/// concurrent change.
Write reseal(Keys keys);

}  // namespace kadenza::distributed::domain
