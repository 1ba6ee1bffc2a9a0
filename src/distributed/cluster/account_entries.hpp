// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "core/clock.hpp"
#include "distributed/cluster/state.hpp"

/// The entries of an account in the cluster document, and how revocations stay final in bounded space
/// (docs/design/decisions/accounts.md). `account` is a key of ClusterState::users. Pure.
///
/// No revocation expires, and only the newest are kept. A node that has seen a credential's revocation
/// therefore either still has it, or has a full set of newer ones. In the second case it revokes any
/// credential that is new to it but older than that set. So it never accepts the credential again, while
/// those that it already holds stay valid however many others are revoked.
namespace kadenza::distributed::cluster {

inline constexpr std::size_t kRevokedAppPasswordsMax = 4096;

// Keys in `settings`.
std::string disabled_key(std::string_view account);
std::string profile_key(std::string_view field, std::string_view account);
std::string account_id_key(std::string_view account);
/// Ends the sessions whose login had not seen this entry, except the one whose key is its value.
std::string sessions_ended_key(std::string_view account);
inline constexpr std::string_view kAccountSecretPrefix = "secret/";
/// For AccountBook::secret(). `account` may be empty.
std::string account_secret_key(std::string_view account, std::string_view name);
/// The key of the setting in which DocumentLedger keeps an invitation's state.
std::string invitation_key(const core::Digest& secret);

// Keys in `app_passwords`.
std::string app_password_key(std::string_view account, std::string_view id);
/// A value under its own key: a tombstone would lose against a concurrent reseal.
std::string revocation_key(std::string_view password_key);
bool is_live_app_password(const ClusterState& state, std::string_view key);

/// What a login records as SessionRecord::epoch; 0 until the account's sessions are first ended.
std::uint64_t session_epoch(const ClusterState& state, std::string_view account);
/// Whether the entry at sessions_ended_key() ends this session.
bool is_before_epoch(const ClusterState& state, std::string_view token, const SessionRecord& session);

/// The node that opened the session, or for one that an earlier release stored the node that has last
/// `written` it. The session ends with that node's removal: its operator can sign in as anybody, and sees the
/// tokens.
crdt::Writer issuer_of(const SessionRecord& session, crdt::Stamp written);
std::set<crdt::Writer> removed_issuers(const ClusterState& state);
/// Writes the end of that node's known sessions into `delta`.
void end_sessions_of_issuer(const ClusterState& now, crdt::Writer issuer, crdt::Stamp stamp,
                            ClusterState& delta);

/// A ClusterDocument::Write that ends all sessions, app passwords, sign-in codes, invitations and join
/// tokens.
core::Result<void> end_all_credentials(const ClusterState& now, crdt::Stamp stamp, ClusterState& delta);
/// Changes with each end_all_credentials(); 0 before the first.
std::uint64_t credential_epoch(const ClusterState& state);

/// Drops the entries of invitations that have expired.
void prune_invitations(ClusterState& state, core::WallTime today);
/// Drops the entries of removed accounts and revoked app passwords, and the oldest revocations.
void prune_account_entries(ClusterState& state);
/// Before `incoming` is merged into `local`: revokes in it what `local` may have revoked and since dropped.
void revoke_stale_credentials(const ClusterState& local, ClusterState& incoming, crdt::Stamp stamp,
                              core::WallTime now);

}  // namespace kadenza::distributed::cluster
