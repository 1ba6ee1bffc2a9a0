// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/joined_accounts.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "cluster.pb.h"
#include "core/profile.hpp"
#include "core/sha256.hpp"
#include "distributed/cluster/account_entries.hpp"
#include "distributed/cluster/operators.hpp"
#include "distributed/kademlia/distance.hpp"

namespace kadenza::distributed::cluster {
namespace {

/// Copies accounts from one state to another under other keys.
struct AccountCopier {
  const ClusterState& from;
  ClusterState& to;
  crdt::Stamp stamp;
  std::function<std::string(const std::string&)> new_key;
  /// A secret is sealed to the key of its entry. None drops it.
  std::function<std::optional<std::string>(const std::string& value, const std::string& old_entry,
                                           const std::string& new_entry)>
      recode;
  bool with_common_secrets = true;

  void copy() const {
    for (const auto& [account, entry] : from.users.entries()) {
      const std::string key = new_key(account);
      to.users.put(key, *entry.value, stamp);
      to.roles.put(key, encode_role(from.role_of(account)), stamp);
      if (from.settings.find(disabled_key(account)) != nullptr) to.settings.put(disabled_key(key), "", stamp);
      for (const char* field : core::kProfileFields) {
        if (const std::string* value = from.settings.find(profile_key(field, account)))
          to.settings.put(profile_key(field, key), *value, stamp);
      }
    }
    copy_sessions();
    copy_app_passwords();
    copy_secrets();
  }

  void copy_sessions() const {
    const auto removed = removed_issuers(from);
    for (const auto& [token, entry] : from.sessions.entries()) {
      const SessionRecord old = *SessionRecord::decode(*entry.value);
      const auto user = from.users.entries().find(old.user);
      if (user == from.users.entries().end() || user->second.stamp != old.password ||
          is_before_epoch(from, token, old) || removed.contains(issuer_of(old, entry.stamp)))
        continue;
      to.sessions.put(token,
                      SessionRecord{new_key(old.user), old.expires, stamp, old.created, old.client}.encode(),
                      stamp);
    }
  }

  void copy_app_passwords() const {
    for (const auto& [key, entry] : from.app_passwords.entries()) {
      const std::string account = key.substr(0, key.find('\0'));
      v1::AppPasswordRecord record;
      if (!is_live_app_password(from, key) || from.users.find(account) == nullptr ||
          !record.ParseFromString(*entry.value))
        continue;
      const std::string moved = new_key(account) + key.substr(account.size());
      if (const auto secret = recode(record.sealed(), key, moved)) {
        record.set_sealed(*secret);
        to.app_passwords.put(moved, record.SerializeAsString(), stamp);
      }
    }
  }

  void copy_secrets() const {
    for (const auto& [key, entry] : from.settings.entries()) {
      if (!entry.value || !key.starts_with(kAccountSecretPrefix)) continue;
      const auto account_at = key.find('/', kAccountSecretPrefix.size()) + 1;
      const std::string account = key.substr(account_at);
      if (account.empty() ? !with_common_secrets : from.users.find(account) == nullptr) continue;
      const std::string moved = account.empty() ? key : key.substr(0, account_at) + new_key(account);
      if (auto secret = recode(*entry.value, key, moved)) to.settings.put(moved, std::move(*secret), stamp);
    }
  }
};

}  // namespace

ClusterState portable_accounts(const ClusterState& state, const services::accounts::AccountKeys& keys,
                               crdt::Stamp stamp) {
  const auto principal_key = [&state](const std::string& account) {
    const std::string* id = state.settings.find(account_id_key(account));
    return id != nullptr ? core::account_key(account, *id) : account;
  };
  const auto unseal = [&keys](const std::string& sealed, const std::string& entry,
                              const std::string& /*moved*/) {
    const auto unsealed = keys.unseal(sealed, entry);
    return unsealed ? std::optional(unsealed->text) : std::nullopt;
  };
  ClusterState portable;
  AccountCopier{state, portable, stamp, principal_key, unseal}.copy();
  for (const auto& [account, removed] : state.users.removals())
    portable.users.remove(principal_key(account), stamp);
  return portable;
}

std::string joined_key(std::string_view key, crdt::Stamp join) {
  const core::Digest hash = core::sha256(fmt::format("{} {}", join.writer, key));
  const std::string id = new_account_id({join.time, kademlia::big_endian_word(hash.bytes.data())});
  const bool is_joined = core::account_id_of(key).starts_with(id.substr(0, id.size() / 2));
  return is_joined ? std::string(key) : core::account_key(core::account_name_of(key), id);
}

std::string host_admin_key(const core::NodeId& node) {
  return "host-admin/" + node.text();
}

ClusterDocument::Write put_joined_accounts(const ClusterState& portable,
                                           const services::accounts::AccountKeys& keys, crdt::Stamp join,
                                           core::NodeId node, std::string admin) {
  return [&portable, &keys, join, node, admin = std::move(admin)](const ClusterState& now, crdt::Stamp stamp,
                                                                  ClusterState& delta) -> core::Result<void> {
    if (now.settings.find(host_admin_key(node)) != nullptr) return {};
    const auto new_key = [join](const std::string& key) { return joined_key(key, join); };
    const auto seal = [&keys](const std::string& text, const std::string& /*entry*/,
                              const std::string& moved) { return std::optional(keys.seal(text, moved)); };
    // Another URL or API key would disconnect the cluster's own users from their scrobbling services.
    const bool has_secrets = std::ranges::any_of(now.settings.entries(), [](const auto& entry) {
      return entry.second.value && entry.first.starts_with(kAccountSecretPrefix);
    });
    AccountCopier{portable, delta, stamp, new_key, seal, !has_secrets}.copy();
    delta.settings.put(host_admin_key(node), new_key(admin), stamp);
    // A friend who brings an account needs no second one.
    if (operator_to_create(now, node)) delta.settings.put(operator_key(node), new_key(admin), stamp);
    return {};
  };
}

}  // namespace kadenza::distributed::cluster
