// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/joining/pending.hpp"

#include <algorithm>
#include <charconv>
#include <system_error>
#include <utility>
#include <vector>

#include "core/replace_file.hpp"
#include "distributed/cluster/document_book.hpp"
#include "distributed/cluster/joined_accounts.hpp"
#include "distributed/cluster/operators.hpp"
#include "distributed/identity/secret_file.hpp"
#include "services/accounts/invitation_file.hpp"
#include "services/accounts/password_accounts.hpp"

namespace kadenza::operations {
namespace {

namespace cluster = distributed::cluster;
using core::Result;
using distributed::enrolment::IdentityFiles;

// The other members of a PendingJoin, among the settings of its accounts.
constexpr std::string_view kJoinAdmin = "join/admin", kJoinStandalone = "join/standalone",
                           kJoinNeedsMember = "join/needs-member";

Result<cluster::ClusterState> accounts_of(const std::filesystem::path& data, const SavedDocument& before,
                                          services::crdt::Stamp stamp) {
  services::accounts::AccountKeys keys;
  if (before) {
    // Without its keys a folder still brings its users, but no app passwords.
    if (const auto saved = distributed::identity::ClusterKeys::load(IdentityFiles(data).keys)) {
      std::vector<services::accounts::AccountKeys::Key> secrets;
      for (const auto& key : saved->account.keys) secrets.push_back(key.secret);
      keys.set(std::move(secrets));
    }
    return cluster::portable_accounts(*before, keys, stamp);
  }
  KADENZA_TRY(const auto alone, services::accounts::load_accounts(data / "accounts"));
  KADENZA_TRY_VOID(services::accounts::load_secrets_key(data / "accounts", keys));
  cluster::ClusterState state;
  if (alone) cluster::put_standalone_accounts(state, *alone, keys, keys, stamp);
  return cluster::portable_accounts(state, keys, stamp);
}

}  // namespace

Result<PendingJoin> PendingJoin::plan(const std::filesystem::path& data, const SavedDocument& before,
                                      const cluster::ClusterState& cluster, core::WallTime now) {
  KADENZA_TRY(const auto key, distributed::identity::NodeKey::load_or_create(IdentityFiles(data).node_key));
  PendingJoin join{.admin = std::string(services::accounts::kFirstUser), .was_standalone = !before};
  // After all of the cluster's accounts, whatever the clocks say: the oldest keeps a name.
  join.stamp =
      services::crdt::next_stamp(now, services::crdt::writer_of(key.id()), {}, cluster.users.newest());
  // Restored from a backup that is older than its join, the node takes the keys that its accounts got then.
  if (const std::string* admin = cluster.settings.find(cluster::host_admin_key(key.id()))) {
    const std::string_view id = core::account_id_of(*admin);
    std::from_chars(id.data(), id.data() + id.size() / 2, join.stamp.time, 16);
  }
  KADENZA_TRY(join.accounts, accounts_of(data, before, join.stamp));
  join.accounts.cluster = cluster.cluster;
  const auto& users = join.accounts.users.entries();
  const auto first = std::ranges::find_if(
      users, [&](const auto& user) { return core::account_name_of(user.first) == join.admin; });
  if (first != users.end()) join.admin = first->first;
  if (const auto* own = before ? cluster::operator_of(*before, key.id()) : nullptr) join.admin = *own;
  return join;
}

Result<std::optional<PendingJoin>> PendingJoin::load(const std::filesystem::path& data,
                                                     const cluster::ClusterState& cluster,
                                                     core::WallTime now) {
  KADENZA_TRY(const auto bytes,
              distributed::identity::read_secret_file(data / kFile, cluster::kDocumentBytesMax));
  if (!bytes) return std::nullopt;
  if (bytes->empty()) {
    KADENZA_TRY(auto join, plan(data, std::nullopt, cluster, now));
    KADENZA_TRY_VOID(join.save(data));
    return join;
  }
  const auto state = cluster::ClusterState::decode(*bytes);
  const std::string* admin = state ? state->settings.find(kJoinAdmin) : nullptr;
  if (admin == nullptr) {
    return core::fail(core::Errc::kCorrupted,
                      core::message("join_marker_corrupt",
                                    "{} is corrupt. Restore the data folder from a backup, then join again.",
                                    (data / kFile).string()));
  }
  return PendingJoin{*state, state->newest(), *admin, state->settings.find(kJoinStandalone) != nullptr,
                     state->settings.find(kJoinNeedsMember) != nullptr};
}

Result<void> PendingJoin::save(const std::filesystem::path& data) const {
  cluster::ClusterState state = accounts;
  state.settings.put(kJoinAdmin, admin, stamp);
  if (was_standalone) state.settings.put(kJoinStandalone, "", stamp);
  if (needs_member) state.settings.put(kJoinNeedsMember, "", stamp);
  return core::replace_file(data / kFile, state.encode(), 0600);
}

bool began_apart(const std::filesystem::path& data, const SavedDocument& before,
                 const core::Digest& cluster) {
  if (before) return before->cluster != cluster;
  std::error_code unknown;
  return exists(data / "accounts", unknown) && !exists(IdentityFiles(data).membership, unknown);
}

Result<void> begin_join(const std::filesystem::path& data, const SavedDocument& before,
                        const cluster::ClusterState& cluster, core::WallTime now) {
  KADENZA_TRY(auto join, PendingJoin::load(data, cluster, now));
  // Only an interrupted attempt has the accounts of a cluster whose document it has moved away.
  if (before || !join || join->was_standalone) {
    if (!began_apart(data, before, cluster.cluster)) return {};
    KADENZA_TRY(join, PendingJoin::plan(data, before, cluster, now));
  }
  if (join->accounts.users.entries().size() + cluster.users.entries().size() > cluster::kUsersMax) {
    return core::fail(core::Errc::kConflict,
                      core::message("user_limit_reached", "A cluster has at most {} users. Remove one first.",
                                    cluster::kUsersMax));
  }
  join->accounts.cluster = cluster.cluster;
  return join->save(data);
}

Result<void> check_not_joining(const std::filesystem::path& data) {
  const IdentityFiles files(data);
  std::error_code unknown;
  if (!exists(data / PendingJoin::kFile, unknown) ||
      (exists(files.membership, unknown) && exists(files.document, unknown)))
    return {};
  return core::fail(
      core::Errc::kConflict,
      core::message("join_interrupted",
                    "This node was interrupted while it joined a cluster. Join again with the same "
                    "token (--join), or with a new one if that has expired."));
}

distributed::enrolment::SaveDocument save_document_in(std::filesystem::path data, SavedDocument before) {
  return [data = std::move(data), before = std::move(before)](std::string_view document) -> Result<void> {
    const IdentityFiles files(data);
    const auto save = cluster::save_to(files.document.string());
    KADENZA_TRY(auto state, cluster::ClusterState::decode(document));
    if (before && before->cluster == state.cluster) {
      KADENZA_TRY(const auto key, distributed::identity::NodeKey::load_or_create(files.node_key));
      const core::NodeId self = key.id();
      const bool lived_apart = std::ranges::any_of(state.members.entries(), [&](const auto& member) {
        return member.first != cluster::key_of(self) && before->members.was_removed(member.first);
      });
      if (state.merge(*before) && !state.members.was_removed(cluster::key_of(self))) {
        const std::string merged = state.encode();
        if (state.fits(merged)) return save(merged);
      }
      KADENZA_TRY_VOID(core::replace_file(data / kRejoinMarker, "", 0600));
      if (lived_apart) KADENZA_TRY_VOID(core::replace_file(data / kReunionMarker, "", 0600));
    }
    // They were issued for another library, or by a member that has been removed since.
    const auto invitations = data / services::accounts::kInvitationsFile;
    std::error_code unknown;
    if (exists(invitations, unknown)) KADENZA_TRY_VOID(core::remove_file(invitations));
    return save(document);
  };
}

}  // namespace kadenza::operations
