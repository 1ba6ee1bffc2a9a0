// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <string_view>
#include <vector>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/users.hpp"

/// Reads and writes the file of the account invitations that this node issued. UserManager owns the file and
/// serialises writes.
namespace kadenza::services::accounts {

inline constexpr std::string_view kInvitationsFile = "account-invitations";

/// An account invitation as it is stored: the code's SHA-256, never the code.
struct StoredInvitation {
  core::Digest code;
  core::Invitation invitation;  ///< `created_by` is an account key
};

/// Blocking. Empty when there is no such file; kCorrupted when it cannot be parsed.
core::Result<std::vector<StoredInvitation>> load_invitations(const std::filesystem::path& file);
/// Blocking. Replaces the file atomically; one caller at a time.
core::Result<void> save_invitations(const std::filesystem::path& file,
                                    const std::vector<StoredInvitation>& invitations);

}  // namespace kadenza::services::accounts
