// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/account_entries.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "cluster.pb.h"
#include "core/users.hpp"

namespace kadenza::distributed::cluster {
namespace {

constexpr std::string_view kDisabledPrefix = "disabled/";
constexpr std::string_view kProfilePrefix = "profile-";
constexpr std::string_view kSessionsEndedPrefix = "sessions-ended/";
constexpr std::string_view kInvitationPrefix = "invitation/";
constexpr std::string_view kCredentialsEnded = "credentials-ended";
/// Longer than an invitation or a join token is valid.
constexpr auto kInvitationMemory = core::kInvitationLifetimeMax + std::chrono::days(30);
/// Keeps revocations from a clock that ran ahead from ending every new login.
constexpr std::chrono::hours kNeverStale{1};

using Revocations = std::vector<std::pair<crdt::Stamp, std::string>>;

/// Newest first.
Revocations app_password_revocations(const ClusterState& state) {
  Revocations found;
  for (const auto& [key, entry] : state.app_passwords.entries()) {
    if (entry.value && key.ends_with('\0')) found.emplace_back(entry.stamp, key);
  }
  std::ranges::sort(found, std::greater());
  return found;
}

template <class Predicate>
void drop_keys_if(crdt::LwwMap& map, Predicate unwanted) {
  std::vector<std::string> keys;
  for (const auto& [key, entry] : map.entries()) {
    if (unwanted(key)) keys.push_back(key);
  }
  for (const std::string& key : keys) map.drop(key);
}

/// A revocation is stamped after the entry that it revokes, so only credentials up to this age are in doubt.
bool may_be_forgotten(core::WallTime created, crdt::Stamp oldest_kept, core::WallTime now) {
  return created <= std::min<core::WallTime>(oldest_kept.wall(), now - kNeverStale);
}

void end_stale_sessions(const ClusterState& local, ClusterState& incoming, crdt::Stamp stamp,
                        core::WallTime now) {
  if (local.sessions.removals().size() < kEndedSessionsMax) return;
  crdt::Stamp oldest = local.sessions.removals().begin()->second;
  for (const auto& [token, ended] : local.sessions.removals()) oldest = std::min(oldest, ended);
  std::vector<std::string> stale;
  for (const auto& [token, entry] : incoming.sessions.entries()) {
    if (local.sessions.find(token) != nullptr || local.sessions.was_removed(token)) continue;
    const auto session = SessionRecord::decode(*entry.value);
    if (session && may_be_forgotten(session->created, oldest, now)) stale.push_back(token);
  }
  for (const std::string& token : stale) incoming.sessions.remove(token, stamp);
}

void revoke_stale_app_passwords(const ClusterState& local, ClusterState& incoming, crdt::Stamp stamp,
                                core::WallTime now) {
  if (incoming.app_passwords.entries().empty()) return;
  const Revocations kept = app_password_revocations(local);
  if (kept.size() < kRevokedAppPasswordsMax) return;
  std::vector<std::string> stale;
  for (const auto& [key, entry] : incoming.app_passwords.entries()) {
    if (!entry.value || key.ends_with('\0') || local.app_passwords.find(key) != nullptr ||
        local.app_passwords.find(revocation_key(key)) != nullptr) {
      continue;
    }
    v1::AppPasswordRecord record;
    if (!record.ParseFromString(*entry.value)) continue;
    const core::WallTime created{std::chrono::milliseconds(record.created_ms())};
    if (may_be_forgotten(created, kept.back().first, now)) stale.push_back(key);
  }
  for (const std::string& key : stale) incoming.app_passwords.put(revocation_key(key), "", stamp);
}

/// A revocation must be later than what it revokes, even if that came from a clock that ran ahead.
crdt::Stamp revoking(const crdt::LwwMap::Entry& entry, crdt::Stamp stamp) {
  return {std::max(stamp.time, entry.stamp.time + 1), stamp.writer};
}

}  // namespace

std::string disabled_key(std::string_view account) {
  return std::string(kDisabledPrefix).append(account);
}

std::string profile_key(std::string_view field, std::string_view account) {
  return std::string(kProfilePrefix).append(field).append("/").append(account);
}

std::string account_id_key(std::string_view account) {
  return std::string("account-id/").append(account);
}

std::string sessions_ended_key(std::string_view account) {
  return std::string(kSessionsEndedPrefix).append(account);
}

std::string account_secret_key(std::string_view account, std::string_view name) {
  return std::string(kAccountSecretPrefix).append(name).append(1, '/').append(account);
}

std::string app_password_key(std::string_view account, std::string_view id) {
  return std::string(account).append(1, '\0').append(id);
}

std::string revocation_key(std::string_view password_key) {
  return std::string(password_key).append(1, '\0');
}

std::uint64_t session_epoch(const ClusterState& state, std::string_view account) {
  const auto found = state.settings.entries().find(sessions_ended_key(account));
  return found == state.settings.entries().end() ? 0 : found->second.stamp.time;
}

bool is_before_epoch(const ClusterState& state, std::string_view token, const SessionRecord& session) {
  const auto found = state.settings.entries().find(sessions_ended_key(session.user));
  return found != state.settings.entries().end() && session.epoch < found->second.stamp.time &&
         found->second.value != token;
}

std::string invitation_key(const core::Digest& secret) {
  return std::string(kInvitationPrefix).append(secret.text());
}

bool is_live_app_password(const ClusterState& state, std::string_view key) {
  return state.app_passwords.find(key) != nullptr && !key.ends_with('\0') &&
         state.app_passwords.find(revocation_key(key)) == nullptr;
}

crdt::Writer issuer_of(const SessionRecord& session, crdt::Stamp written) {
  return session.issuer != 0 ? session.issuer : written.writer;
}

std::set<crdt::Writer> removed_issuers(const ClusterState& state) {
  std::set<crdt::Writer> removed;
  for (const auto& [key, stamp] : state.members.removals())
    removed.insert(crdt::writer_of(*id_of<core::NodeId>(key)));
  return removed;
}

void end_sessions_of_issuer(const ClusterState& now, crdt::Writer issuer, crdt::Stamp stamp,
                            ClusterState& delta) {
  for (const auto& [token, entry] : now.sessions.entries()) {
    if (issuer_of(*SessionRecord::decode(*entry.value), entry.stamp) == issuer)
      delta.sessions.remove(token, revoking(entry, stamp));
  }
}

core::Result<void> end_all_credentials(const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) {
  delta.settings.put(kCredentialsEnded, "", stamp);
  for (const auto& [token, entry] : now.sessions.entries())
    delta.sessions.remove(token, revoking(entry, stamp));
  for (const auto& [key, entry] : now.app_passwords.entries()) {
    if (!is_live_app_password(now, key)) continue;
    delta.app_passwords.remove(key, revoking(entry, stamp));
    delta.app_passwords.put(revocation_key(key), "", revoking(entry, stamp));
  }
  for (const auto& [account, entry] : now.users.entries())
    delta.settings.put(sessions_ended_key(account), "", stamp);
  return {};
}

std::uint64_t credential_epoch(const ClusterState& state) {
  const auto found = state.settings.entries().find(kCredentialsEnded);
  return found == state.settings.entries().end() ? 0 : found->second.stamp.time;
}

void prune_invitations(ClusterState& state, core::WallTime today) {
  drop_keys_if(state.settings, [&](const std::string& key) {
    return key.starts_with(kInvitationPrefix) &&
           state.settings.entries().at(key).stamp.wall() + kInvitationMemory < today;
  });
}

void prune_account_entries(ClusterState& state) {
  drop_keys_if(state.roles, [&](std::string_view key) { return state.users.was_removed(key); });
  drop_keys_if(state.settings, [&](std::string_view key) {
    if (key.starts_with(kAccountSecretPrefix))
      return state.users.was_removed(key.substr(key.find('/', kAccountSecretPrefix.size()) + 1));
    return (key.starts_with(kDisabledPrefix) || key.starts_with(kProfilePrefix) ||
            key.starts_with(kSessionsEndedPrefix)) &&
           state.users.was_removed(key.substr(key.find('/') + 1));
  });
  drop_keys_if(state.app_passwords, [&](std::string_view key) {
    return state.users.was_removed(key.substr(0, key.find('\0'))) ||
           state.app_passwords.find(revocation_key(key)) != nullptr;
  });
  const Revocations revocations = app_password_revocations(state);
  for (std::size_t i = kRevokedAppPasswordsMax; i < revocations.size(); ++i)
    state.app_passwords.drop(revocations[i].second);
}

void revoke_stale_credentials(const ClusterState& local, ClusterState& incoming, crdt::Stamp stamp,
                              core::WallTime now) {
  end_stale_sessions(local, incoming, stamp, now);
  revoke_stale_app_passwords(local, incoming, stamp, now);
}

}  // namespace kadenza::distributed::cluster
