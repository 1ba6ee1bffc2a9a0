// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"

namespace kadenza::services::accounts {

/// The replicated state of account invitations and join tokens, by the hash of their secrets. It prevents
/// reuse after the issuing node's own file is restored from a backup. Thread-safe; writes block, and fail as
/// those of the cluster document do.
class InvitationLedger {
 public:
  virtual ~InvitationLedger() = default;

  virtual core::Result<void> open(const core::Digest& secret) = 0;
  /// Marks the secret as used or revoked. Only `taker`, if there is one, may use it again.
  virtual core::Result<void> close(const core::Digest& secret, std::string_view taker) = 0;
  virtual bool is_closed(const core::Digest& secret, std::string_view taker) const = 0;
  /// Call before accepting a secret. Fetches its state from online members, unless this process opened it.
  virtual core::Task<void> refresh(core::Digest secret) = 0;
};

}  // namespace kadenza::services::accounts
