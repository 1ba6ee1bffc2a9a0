// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/document_book.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "cluster.pb.h"
#include "core/planted_bugs.hpp"
#include "core/sha256.hpp"
#include "distributed/cluster/account_entries.hpp"
#include "distributed/cluster/login_names.hpp"
#include "distributed/cluster/operators.hpp"
#include "services/accounts/names.hpp"
#include "services/accounts/signed_token.hpp"

namespace kadenza::distributed::cluster {

using core::Errc;
using core::Result;
using services::accounts::AccountKeys;
using services::accounts::AccountsData;
using services::accounts::Sessions;
using services::accounts::StoredSession;
using services::accounts::StoredUser;
using services::accounts::TokenSubject;
using services::accounts::unknown_user;
using services::accounts::UserChange;

namespace {

/// Earlier releases stored it before a disabled user's hash, as in /etc/shadow.
constexpr char kLocked = '!';
constexpr std::size_t kAppPasswordsMax = 8192;

/// The user's app passwords and revocations, with tombstones.
auto app_password_records(const ClusterState& state, std::string_view user) {
  const auto& entries = state.app_passwords.entries();
  return std::ranges::subrange(entries.lower_bound(app_password_key(user, "")),
                               entries.lower_bound(std::string(user) + '\1'));
}

std::optional<v1::AppPasswordRecord> live_app_password(const ClusterState& state, const std::string& key) {
  if (!is_live_app_password(state, key)) return std::nullopt;
  v1::AppPasswordRecord record;
  return record.ParseFromString(*state.app_passwords.find(key)) ? std::optional(std::move(record))
                                                                : std::nullopt;
}

void put_app_password(ClusterState& delta, const AccountKeys& keys, std::string_view user,
                      const core::AppPassword& password, crdt::Stamp stamp) {
  const std::string key = app_password_key(user, password.id);
  v1::AppPasswordRecord record;
  record.set_label(password.label);
  record.set_created_ms(password.created.time_since_epoch().count());
  record.set_sealed(keys.seal(password.password, key));
  delta.app_passwords.put(key, record.SerializeAsString(), stamp);
}

/// The keys of `users` that were created with this name and an id.
auto accounts_with_id(const ClusterState& state, std::string_view name) {
  const auto& entries = state.users.entries();
  return std::ranges::subrange(entries.lower_bound(std::string(name) + ' '),
                               entries.lower_bound(std::string(name) + '!'));
}

/// `account` is in `users`. One that came from a standalone node has its id in a setting, not in its key.
StoredUser stored_user(const View& view, std::string_view account) {
  const ClusterState& state = view.state;
  const std::string& hash = *state.users.find(account);
  const std::string* imported_id = state.settings.find(account_id_key(account));
  const auto renamed = view.renamed.find(account);
  core::Profile profile;
  for (const char* field : core::kProfileFields) {
    const std::string* value = state.settings.find(profile_key(field, account));
    if (value != nullptr && !value->empty()) profile.emplace(field, *value);
  }
  return {std::string(core::account_name_of(account)),
          hash.substr(hash.starts_with(kLocked) ? 1 : 0),
          state.role_of(account),
          state.settings.find(disabled_key(account)) != nullptr,
          imported_id != nullptr ? *imported_id : std::string(core::account_id_of(account)),
          renamed != view.renamed.end() ? renamed->second : "",
          std::move(profile)};
}

/// The key in `users` for a login name or a Principal::key().
std::optional<std::string> find_account(const View& view, std::string_view user) {
  if (view.state.users.find(user) != nullptr) return std::string(user);
  if (const std::string_view name = core::account_name_of(user); name != user) {
    const bool imported = view.state.users.find(name) != nullptr && stored_user(view, name).key() == user;
    return imported ? std::optional<std::string>(name) : std::nullopt;
  }
  for (const auto& [account, entry] : accounts_with_id(view.state, user)) {
    if (!view.renamed.contains(account)) return account;
  }
  for (const auto& [account, login] : view.renamed) {
    if (login == user) return account;
  }
  return std::nullopt;
}

Result<std::string> known_account(const View& view, std::string_view user) {
  auto account = find_account(view, user);
  if (!account) return std::unexpected(unknown_user(user));
  return std::move(*account);
}

/// Later than `replaced`, even if that came from a clock that ran ahead.
crdt::Stamp after(crdt::Stamp replaced, crdt::Stamp stamp) {
  return {std::max(stamp.time, replaced.time + 1), stamp.writer};
}

void end_session(const ClusterState& now, ClusterState& delta, std::string_view token, crdt::Stamp stamp) {
  const auto known = now.sessions.entries().find(token);
  delta.sessions.remove(token,
                        known == now.sessions.entries().end() ? stamp : after(known->second.stamp, stamp));
}

void end_sessions(const View& view, ClusterState& delta, std::string_view account, std::string_view kept,
                  crdt::Stamp stamp) {
  for (const auto& [token, session] : view.sessions) {
    if (session.account == account && key_of(token) != kept)
      end_session(view.state, delta, key_of(token), stamp);
  }
  delta.settings.put(sessions_ended_key(account), std::string(kept), stamp);
}

void put_user(ClusterState& delta, std::string_view account, const StoredUser& user, crdt::Stamp stamp) {
  delta.users.put(account, user.password_hash, stamp);
  delta.roles.put(account, encode_role(user.role), stamp);
  if (user.disabled) delta.settings.put(disabled_key(account), "", stamp);
  for (const auto& [field, value] : user.profile)
    delta.settings.put(profile_key(field, account), value, stamp);
}

TokenSubject token_subject(const ClusterState& state, const std::string& account) {
  const crdt::Stamp password = state.users.entries().at(account).stamp;
  std::string text = fmt::format("{} {} {}", account, password.time, password.writer);
  if (const auto epoch = session_epoch(state, account); epoch != 0) text += fmt::format(" {}", epoch);
  const core::Digest hash = core::sha256(text);
  TokenSubject subject{};
  std::copy_n(hash.bytes.begin(), subject.size(), subject.begin());
  return subject;
}

/// Whose token it is, by its signature: for a session that has not arrived here yet.
std::optional<std::string> signed_for(const ClusterState& state, const AccountKeys& keys,
                                      std::string_view token, core::WallTime now) {
  const auto subject = services::accounts::subject_of(keys, token, now);
  if (!subject) return std::nullopt;
  for (const auto& [name, entry] : state.users.entries()) {
    if (token_subject(state, name) == *subject) return name;
  }
  return std::nullopt;
}

std::vector<StoredSession> sessions_of(const View& view, std::string_view account, core::WallTime now) {
  const core::Principal principal = stored_user(view, account).principal();
  std::vector<StoredSession> found;
  for (const auto& [token, session] : view.sessions) {
    if (session.account != account || session.expires <= now) continue;
    const auto record = SessionRecord::decode(*view.state.sessions.find(key_of(token)));
    found.push_back({token, principal, session.expires, record->created, record->client});
  }
  return found;
}

Result<void> check_not_retired(const ClusterState& state, std::string_view name) {
  using services::accounts::comparable_name;
  const std::string wanted = comparable_name(name);
  for (const auto& [account, stamp] : state.users.removals()) {
    if (comparable_name(core::account_name_of(account)) != wanted) continue;
    return core::fail(
        Errc::kConflict,
        core::message("user_name_retired",
                      "A user called {} was removed, and the name cannot be reused. Choose another name.",
                      core::account_name_of(account)));
  }
  return {};
}

Result<void> check_app_password_space(const ClusterState& state) {
  const auto live = std::ranges::count_if(state.app_passwords.entries(), [](const auto& record) {
    return record.second.value && !record.first.ends_with('\0');
  });
  if (std::cmp_less(live, kAppPasswordsMax)) return {};
  return core::fail(
      Errc::kNoSpace,
      core::message("cluster_app_password_limit_reached",
                    "A cluster can have at most {} app passwords. Revoke some that are not in use.",
                    kAppPasswordsMax));
}

}  // namespace

std::vector<StoredUser> DocumentBook::users() const {
  const auto view = document_.view();
  std::vector<StoredUser> users;
  for (const auto& [account, entry] : view->state.users.entries())
    users.push_back(stored_user(*view, account));
  return users;
}

std::optional<StoredUser> DocumentBook::user(std::string_view name) const {
  const auto view = document_.view();
  const auto account = find_account(*view, name);
  return account ? std::optional(stored_user(*view, *account)) : std::nullopt;
}

std::vector<StoredUser> DocumentBook::users_called(std::string_view name) const {
  if (core::account_name_of(name) != name) return {};
  const auto view = document_.view();
  std::vector<StoredUser> users;
  if (const auto account = find_account(*view, name)) users.push_back(stored_user(*view, *account));
  for (const auto& [account, entry] : accounts_with_id(view->state, name)) {
    if (view->renamed.contains(account)) users.push_back(stored_user(*view, account));
  }
  return users;
}

std::vector<std::string> DocumentBook::removed_accounts() const {
  const auto view = document_.view();
  std::vector<std::string> keys;
  for (const auto& [account, stamp] : view->state.users.removals()) {
    keys.push_back(account);
    if (const std::string* imported_id = view->state.settings.find(account_id_key(account)))
      keys.push_back(core::account_key(account, *imported_id));
  }
  return keys;
}

Result<StoredUser> DocumentBook::add_user(StoredUser user) {
  const ClusterDocument::Write write = [&](const ClusterState& now, crdt::Stamp stamp,
                                           ClusterState& delta) -> Result<void> {
    KADENZA_TRY_VOID(services::accounts::check_name_free(user.name, users()));
    KADENZA_TRY_VOID(check_not_retired(now, user.name));
    if (now.users.entries().size() >= kUsersMax) {
      return core::fail(Errc::kNoSpace,
                        core::message("user_limit_reached",
                                      "A cluster has at most {} users. Remove one first.", kUsersMax));
    }
    // Nobody can compete with a node that is alone. Without an id, users who are created again after it has
    // lost the document get their data back.
    const bool alone = now.users.entries().empty() ||
                       (now.members.entries().size() == 1 && document_.is_member(document_.self()));
    user.account_id = alone ? "" : new_account_id(stamp);
    if (core::planted(core::PlantedBug::kAccountIsItsName)) user.account_id.clear();
    put_user(delta, user.key(), user, stamp);
    return {};
  };
  KADENZA_TRY_VOID(document_.write(write));
  return user;
}

Result<void> DocumentBook::update_user(std::string_view name, const UserChange& wanted) {
  return document_.write(
      [&](const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
        const auto view = document_.view();
        KADENZA_TRY(const std::string account, known_account(*view, name));
        const bool was_disabled = stored_user(*view, account).disabled;
        const bool disabled = wanted.disabled.value_or(was_disabled);
        if (core::planted(core::PlantedBug::kUnchangedNotWritten) &&
            (wanted.role == now.role_of(account) || wanted.disabled == was_disabled))
          return {};
        if (wanted.role) delta.roles.put(account, encode_role(*wanted.role), stamp);
        if (wanted.disabled && disabled) delta.settings.put(disabled_key(account), "", stamp);
        if (wanted.disabled && !disabled) delta.settings.remove(disabled_key(account), stamp);
        for (const auto& [field, value] : wanted.profile)
          delta.settings.put(profile_key(field, account), value, stamp);
        // Enabling ends sessions too: a node that had missed the disabling may have opened some.
        if (wanted.disabled && (disabled || was_disabled)) end_sessions(*view, delta, account, {}, stamp);
        // The new stamp ends the user's sessions.
        if (wanted.password_hash) delta.users.put(account, *wanted.password_hash, stamp);
        return {};
      });
}

Result<void> DocumentBook::remove_user(std::string_view name) {
  return document_.write([&](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    KADENZA_TRY(const std::string account, known_account(*document_.view(), name));
    delta.users.remove(account, stamp);  // pruning drops the account's other entries
    return {};
  });
}

std::optional<Sessions::Check> DocumentBook::check(std::string_view token, const core::Digest& hash,
                                                   core::WallTime now) const {
  const auto view = document_.view();
  std::optional<std::string> account;
  bool worth_saving = false;
  if (const auto found = view->sessions.find(hash); found != view->sessions.end()) {
    if (found->second.expires > now) account = found->second.account;
    worth_saving = now + Sessions::kLifetime - found->second.expires >= Sessions::kWorthSaving;
  } else if (!view->state.sessions.was_removed(key_of(hash))) {
    account = signed_for(view->state, *keys_, token, now);
  }
  if (!account) return std::nullopt;
  const StoredUser user = stored_user(*view, *account);
  if (user.disabled) return std::nullopt;
  return Sessions::Check{user.principal(), worth_saving};
}

std::vector<StoredSession> DocumentBook::sessions(std::string_view user, core::WallTime now) const {
  const auto view = document_.view();
  const auto account = find_account(*view, user);
  return account ? sessions_of(*view, *account, now) : std::vector<StoredSession>();
}

Result<std::string> DocumentBook::add_session(const StoredUser& checked, std::string client,
                                              core::WallTime now) {
  std::string token;
  const ClusterDocument::Write write = [&](const ClusterState& state, crdt::Stamp stamp,
                                           ClusterState& delta) -> Result<void> {
    const auto view = document_.view();
    const auto account = find_account(*view, checked.key());
    if (!account) return std::unexpected(services::accounts::user_changed());
    const StoredUser user = stored_user(*view, *account);
    if (user.disabled || user.password_hash != checked.password_hash)
      return std::unexpected(services::accounts::user_changed());
    const auto own = sessions_of(*view, *account, now);
    if (own.size() >= Sessions::kPerUserMax || state.sessions.entries().size() >= Sessions::kMax) {
      if (own.empty()) return std::unexpected(Sessions::full());
      end_session(state, delta, key_of(std::ranges::min(own, {}, &StoredSession::expires).token), stamp);
    }
    token = services::accounts::signed_token(*keys_, token_subject(state, *account), now);
    const SessionRecord record{*account,
                               now + Sessions::kLifetime,
                               view->users.at(*account).password,
                               now,
                               client,
                               session_epoch(state, *account),
                               {},
                               stamp.writer};
    delta.sessions.put(key_of(core::sha256(token)), record.encode(), stamp);
    return {};
  };
  KADENZA_TRY_VOID(document_.write(write));
  return token;
}

Result<void> DocumentBook::remove_sessions(const std::vector<core::Digest>& tokens) {
  return document_.write(
      [&](const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
        for (const core::Digest& token : tokens) end_session(now, delta, key_of(token), stamp);
        return {};
      });
}

Result<void> DocumentBook::remove_other_sessions(std::string_view user, const core::Digest& kept) {
  return document_.write([&](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    const auto view = document_.view();
    KADENZA_TRY(const std::string account, known_account(*view, user));
    end_sessions(*view, delta, account, key_of(kept), stamp);
    return {};
  });
}

Result<void> DocumentBook::renew_session(const core::Digest& token, core::WallTime now) {
  return document_.write(
      [&](const ClusterState& state, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
        const std::string* known = state.sessions.find(key_of(token));
        if (!known) return {};
        KADENZA_TRY(SessionRecord record, SessionRecord::decode(*known));
        const core::WallTime later = now + Sessions::kLifetime;
        if (later - record.expires < Sessions::kWorthSaving) return {};  // another request was first
        record.expires = later;
        record.issuer = issuer_of(record, state.sessions.entries().find(key_of(token))->second.stamp);
        delta.sessions.put(key_of(token), record.encode(), stamp);
        return {};
      });
}

std::vector<core::AppPassword> DocumentBook::app_passwords(std::string_view user) const {
  const auto view = document_.view();
  const auto account = find_account(*view, user);
  if (!account) return {};
  std::vector<core::AppPassword> found;
  for (const auto& [key, entry] : app_password_records(view->state, *account)) {
    const auto record = live_app_password(view->state, key);
    if (!record) continue;
    found.push_back({key.substr(account->size() + 1), record->label(),
                     core::WallTime(std::chrono::milliseconds(record->created_ms())),
                     keys_->unseal(record->sealed(), key).value_or(AccountKeys::Unsealed()).text});
  }
  return found;
}

std::optional<std::string> DocumentBook::app_password_owner(std::string_view id) const {
  const auto view = document_.view();
  const std::string suffix = app_password_key("", id);
  for (const auto& [key, entry] : view->state.app_passwords.entries()) {
    if (key.ends_with(suffix)) return key.substr(0, key.size() - suffix.size());
  }
  return std::nullopt;
}

Result<void> DocumentBook::add_app_password(std::string_view user, core::AppPassword password) {
  return document_.write(
      [&](const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
        KADENZA_TRY(const std::string account, known_account(*document_.view(), user));
        KADENZA_TRY_VOID(check_app_password_space(now));
        put_app_password(delta, *keys_, account, password, stamp);
        return {};
      });
}

Result<void> DocumentBook::remove_app_password(std::string_view user, std::string_view id) {
  return document_.write(
      [&](const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
        KADENZA_TRY(const std::string account, known_account(*document_.view(), user));
        const std::string key = app_password_key(account, id);
        const auto known = now.app_passwords.entries().find(key);
        if (known != now.app_passwords.entries().end()) stamp = after(known->second.stamp, stamp);
        delta.app_passwords.remove(key, stamp);
        delta.app_passwords.put(revocation_key(key), "", stamp);
        return {};
      });
}

Result<std::optional<std::string>> DocumentBook::secret(std::string_view user, std::string_view name) const {
  const auto view = document_.view();
  const auto account = user.empty() ? std::optional(std::string()) : find_account(*view, user);
  if (!account || view->state.users.was_removed(user)) return std::nullopt;
  const std::string key = account_secret_key(*account, name);
  const std::string* sealed = view->state.settings.find(key);
  if (sealed == nullptr) return std::nullopt;
  auto unsealed = keys_->unseal(*sealed, key);
  if (!unsealed) return std::unexpected(services::accounts::secret_locked());
  return std::move(unsealed->text);
}

Result<void> DocumentBook::put_secret(std::string_view user, std::string_view name,
                                      std::optional<std::string> text) {
  return document_.write(
      [&](const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
        std::string account;
        if (!user.empty()) {
          KADENZA_TRY(account, known_account(*document_.view(), user));
        }
        const std::string key = account_secret_key(account, name);
        // Also later than a reseal of the known entry by another node.
        if (const auto known = now.settings.entries().find(key); known != now.settings.entries().end())
          stamp.time = std::max(stamp.time, known->second.stamp.time + 2);
        if (text) {
          delta.settings.put(key, keys_->seal(*text, key), stamp);
        } else {
          delta.settings.remove(key, stamp);
        }
        return {};
      });
}

core::Task<void> DocumentBook::spread() {
  return exchange_.spread();
}

core::Task<bool> DocumentBook::replicate() {
  return exchange_.replicate();
}

std::optional<StoredUser> DocumentBook::host_admin() const {
  const auto view = document_.view();
  const std::string* own = operator_of(view->state, document_.self());
  if (own == nullptr) return AccountBook::host_admin();
  if (auto found = user(*own)) return found;
  // The account was removed. Falling back on `admin` would show this host another person's data.
  return StoredUser{std::string(core::account_name_of(*own)), "", core::Role::kAdmin, true,
                    std::string(core::account_id_of(*own))};
}

std::uint64_t DocumentBook::credential_epoch() const {
  return cluster::credential_epoch(document_.view()->state);
}

void put_standalone_accounts(ClusterState& delta, const AccountsData& alone, const AccountKeys& its_keys,
                             const AccountKeys& keys, crdt::Stamp stamp) {
  for (const StoredUser& user : alone.users) {
    put_user(delta, user.name, user, stamp);
    if (!user.account_id.empty()) delta.settings.put(account_id_key(user.name), user.account_id, stamp);
  }
  for (const std::string& name : alone.removed) {
    if (!delta.users.find(name)) delta.users.remove(name, stamp);
  }
  for (const StoredSession& session : alone.sessions) {
    const SessionRecord record{session.principal.user, session.expires, stamp, session.created,
                               session.client};
    delta.sessions.put(key_of(session.token), record.encode(), stamp);
  }
  for (const auto& [user, passwords] : alone.app_passwords) {
    for (const auto& password : passwords) put_app_password(delta, keys, user, password, stamp);
  }
  for (const auto& [name, sealed] : alone.secrets) {
    const auto unsealed =
        its_keys.unseal(sealed, services::accounts::secret_context(name.first, name.second));
    const std::string key = account_secret_key(name.first, name.second);
    if (unsealed) delta.settings.put(key, keys.seal(unsealed->text, key), stamp);
  }
}

ClusterDocument::Write reseal_app_passwords(std::shared_ptr<const AccountKeys> keys) {
  return [keys = std::move(keys)](const ClusterState& now, crdt::Stamp stamp,
                                  ClusterState& delta) -> Result<void> {
    for (const auto& [key, entry] : now.app_passwords.entries()) {
      auto record = live_app_password(now, key);
      const auto unsealed = record ? keys->unseal(record->sealed(), key) : std::nullopt;
      // What the previous key sealed stays readable for nodes that have not got the new one yet.
      if (!unsealed || unsealed->key_age < 2) continue;
      record->set_sealed(keys->seal(unsealed->text, key));
      delta.app_passwords.put(key, record->SerializeAsString(), stamp);
    }
    return {};
  };
}

ClusterDocument::Write reseal_settings(std::shared_ptr<const AccountKeys> keys, std::string_view prefix) {
  return [keys = std::move(keys), start = std::string(prefix)](const ClusterState& now, crdt::Stamp stamp,
                                                               ClusterState& delta) -> Result<void> {
    for (const auto& [key, entry] : now.settings.entries()) {
      if (!entry.value || !key.starts_with(start)) continue;
      const auto unsealed = keys->unseal(*entry.value, key);
      // What the previous key sealed stays readable for nodes that have not got the new one yet.
      if (!unsealed || unsealed->key_age < 2) continue;
      delta.settings.put(key, keys->seal(unsealed->text, key), {entry.stamp.time + 1, stamp.writer});
    }
    return {};
  };
}

}  // namespace kadenza::distributed::cluster
