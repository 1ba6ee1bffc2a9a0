// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/document_ledger.hpp"

#include <fmt/format.h>

#include "distributed/cluster/account_entries.hpp"

namespace kadenza::distributed::cluster {
namespace {

constexpr std::string_view kOpenInvitation = "open", kClosedInvitation = "closed";

/// With the epoch, so that end_all_credentials() also closes the invitations that its node has not heard of.
std::string ledger_value(const ClusterState& document, std::string_view state) {
  return fmt::format("{} {}", credential_epoch(document), state);
}

}  // namespace

core::Result<void> DocumentLedger::put(const core::Digest& secret, std::string_view state) {
  return document_.write([&](const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) {
    delta.settings.put(invitation_key(secret), ledger_value(now, state), stamp);
    return core::Result<void>();
  });
}

core::Result<void> DocumentLedger::open(const core::Digest& secret) {
  KADENZA_TRY_VOID(put(secret, kOpenInvitation));
  const std::lock_guard lock(mutex_);
  opened_.insert(secret);
  return {};
}

core::Result<void> DocumentLedger::close(const core::Digest& secret, std::string_view taker) {
  KADENZA_TRY_VOID(put(secret, taker.empty() ? kClosedInvitation : taker));
  const std::lock_guard lock(mutex_);
  opened_.erase(secret);
  return {};
}

bool DocumentLedger::is_closed(const core::Digest& secret, std::string_view taker) const {
  const auto view = document_.view();
  const std::string* value = view->state.settings.find(invitation_key(secret));
  if (value == nullptr) return credential_epoch(view->state) != 0;  // an older release has issued it
  return *value != ledger_value(view->state, kOpenInvitation) && *value != ledger_value(view->state, taker);
}

core::Task<void> DocumentLedger::refresh(core::Digest secret) {
  {
    const std::lock_guard lock(mutex_);
    if (opened_.contains(secret)) co_return;
  }
  (void)co_await exchange_.unreached();
}

}  // namespace kadenza::distributed::cluster
