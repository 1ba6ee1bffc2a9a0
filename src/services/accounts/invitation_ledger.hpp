// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"

namespace kadenza::services::accounts {

/// What all nodes know of account invitations and join tokens, by the hash of their secrets. The issuing node
/// has them in a file, which a restored backup turns back in time. Thread-safe; writes block, and fail as
/// those of the cluster document do.
class InvitationLedger {
 public:
  virtual ~InvitationLedger() = default;

  virtual core::Result<void> open(const core::Digest& secret) = 0;
  /// It was used or revoked. Only `taker`, if there is one, may use it again.
  virtual core::Result<void> close(const core::Digest& secret, std::string_view taker) = 0;
  virtual bool is_closed(const core::Digest& secret, std::string_view taker) const = 0;
  /// Before one is used: asks the members that are online, unless this process has opened it.
  virtual core::Task<void> refresh(core::Digest secret) = 0;
};

}  // namespace kadenza::services::accounts
