// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/document_book.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "cluster.pb.h"
#include "core/sha256.hpp"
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

/// Before a disabled user's hash, as in /etc/shadow: no password matches it, even on a node of level 1.
constexpr char kLocked = '!';
constexpr std::size_t kAppPasswordRecordsMax = 8192;
/// Revocations are kept for ever, so one user must not be able to fill the document with them.
constexpr std::size_t kAppPasswordRecordsPerUserMax = 1024;

std::string disabled_key(std::string_view user) {
  return fmt::format("disabled/{}", user);
}

std::string account_id_key(std::string_view user) {
  return fmt::format("account-id/{}", user);
}

std::string app_password_key(std::string_view user, std::string_view id) {
  return std::string(user).append(1, '\0').append(id);
}

/// A value under its own key: a tombstone would be forgotten, or lose against a concurrent reseal.
std::string revocation_key(std::string_view password_key) {
  return std::string(password_key).append(1, '\0');
}

/// The user's app passwords and revocations, with tombstones.
auto app_password_records(const ClusterState& state, std::string_view user) {
  const auto& entries = state.app_passwords.entries();
  return std::ranges::subrange(entries.lower_bound(app_password_key(user, "")),
                               entries.lower_bound(std::string(user) + '\1'));
}

std::optional<v1::AppPasswordRecord> live_app_password(const ClusterState& state, const std::string& key) {
  const std::string* value = state.app_passwords.find(key);
  if (value == nullptr || key.ends_with('\0') || state.app_passwords.find(revocation_key(key)))
    return std::nullopt;
  v1::AppPasswordRecord record;
  return record.ParseFromString(*value) ? std::optional(std::move(record)) : std::nullopt;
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

/// The setting keeps a user disabled who changes the password on a node that has not heard of it yet.
std::optional<StoredUser> stored_user(const ClusterState& state, std::string_view name) {
  const std::string* hash = state.users.find(name);
  if (hash == nullptr) return std::nullopt;
  const bool locked = hash->starts_with(kLocked);
  const std::string* account_id = state.settings.find(account_id_key(name));
  return StoredUser{std::string(name), hash->substr(locked ? 1 : 0), state.role_of(name),
                    locked || state.settings.find(disabled_key(name)) != nullptr,
                    account_id != nullptr ? *account_id : ""};
}

/// This ends the user's sessions.
void put_password(ClusterState& delta, const StoredUser& user, crdt::Stamp stamp) {
  delta.users.put(user.name, user.disabled ? kLocked + user.password_hash : user.password_hash, stamp);
}

void put_user(ClusterState& delta, const StoredUser& user, crdt::Stamp stamp) {
  put_password(delta, user, stamp);
  delta.roles.put(user.name, encode_role(user.role), stamp);
  if (user.disabled) delta.settings.put(disabled_key(user.name), "", stamp);
  if (!user.account_id.empty()) delta.settings.put(account_id_key(user.name), user.account_id, stamp);
}

TokenSubject token_subject(std::string_view user, crdt::Stamp password) {
  const core::Digest hash = core::sha256(fmt::format("{} {} {}", user, password.time, password.writer));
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
    if (token_subject(name, entry.stamp) == *subject) return name;
  }
  return std::nullopt;
}

std::vector<StoredSession> sessions_of(const View& view, std::string_view user, core::WallTime now) {
  std::vector<StoredSession> found;
  for (const auto& [token, session] : view.sessions) {
    if (session.principal.user != user || session.expires <= now) continue;
    const auto record = SessionRecord::decode(*view.state.sessions.find(key_of(token)));
    found.push_back({token, session.principal, session.expires, record->created, record->client});
  }
  return found;
}

}  // namespace

std::vector<StoredUser> DocumentBook::users() const {
  const auto view = document_.view();
  std::vector<StoredUser> users;
  for (const auto& [name, entry] : view->state.users.entries())
    users.push_back(*stored_user(view->state, name));
  return users;
}

std::optional<StoredUser> DocumentBook::user(std::string_view name) const {
  return stored_user(document_.view()->state, name);
}

Result<void> DocumentBook::add_user(StoredUser user) {
  return document_.write([&](const ClusterState& now, crdt::Stamp stamp,
                             ClusterState& delta) -> Result<void> {
    if (now.users.find(user.name)) {
      return core::fail(Errc::kConflict, core::message("user_already_exists",
                                                       "There is already a user called {}.", user.name));
    }
    if (now.users.was_removed(user.name)) {
      return core::fail(
          Errc::kConflict,
          core::message("user_name_retired",
                        "A user called {} was removed, and the name cannot be reused. Choose another name.",
                        user.name));
    }
    if (now.users.entries().size() >= kUsersMax) {
      return core::fail(Errc::kNoSpace,
                        core::message("user_limit_reached",
                                      "A cluster has at most {} users. Remove one first.", kUsersMax));
    }
    put_user(delta, user, stamp);
    return {};
  });
}

Result<void> DocumentBook::update_user(std::string_view name, const UserChange& wanted) {
  return document_.write(
      [&](const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
        auto user = stored_user(now, name);
        if (!user) return std::unexpected(unknown_user(name));
        const bool toggled = wanted.disabled && *wanted.disabled != user->disabled;
        if (toggled) user->disabled = *wanted.disabled;
        if (toggled && user->disabled) delta.settings.put(disabled_key(name), "", stamp);
        if (toggled && !user->disabled) delta.settings.remove(disabled_key(name), stamp);
        if (wanted.password_hash) user->password_hash = *wanted.password_hash;
        if (wanted.password_hash || toggled) put_password(delta, *user, stamp);
        if (wanted.role) delta.roles.put(name, encode_role(*wanted.role), stamp);
        return {};
      });
}

Result<void> DocumentBook::remove_user(std::string_view name) {
  return document_.write(
      [&](const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
        if (!now.users.find(name)) return std::unexpected(unknown_user(name));
        delta.users.remove(name, stamp);
        delta.roles.remove(name, stamp);
        for (const std::string& key : {disabled_key(name), account_id_key(name)}) {
          if (now.settings.find(key)) delta.settings.remove(key, stamp);
        }
        for (const auto& [key, entry] : app_password_records(now, name))
          delta.app_passwords.remove(key, stamp);
        return {};
      });
}

std::optional<Sessions::Check> DocumentBook::check(std::string_view token, const core::Digest& hash,
                                                   core::WallTime now) const {
  const auto view = document_.view();
  std::optional<std::string> name;
  bool worth_saving = false;
  if (const auto found = view->sessions.find(hash); found != view->sessions.end()) {
    if (found->second.expires > now) name = found->second.principal.user;
    worth_saving = now + Sessions::kLifetime - found->second.expires >= Sessions::kWorthSaving;
  } else if (!view->state.sessions.was_removed(key_of(hash))) {
    name = signed_for(view->state, *keys_, token, now);
  }
  const auto user = name ? stored_user(view->state, *name) : std::nullopt;
  if (!user || user->disabled) return std::nullopt;
  return Sessions::Check{user->principal(), worth_saving};
}

std::vector<StoredSession> DocumentBook::sessions(std::string_view user, core::WallTime now) const {
  return sessions_of(*document_.view(), user, now);
}

Result<std::string> DocumentBook::add_session(const StoredUser& checked, std::string client,
                                              core::WallTime now) {
  std::string token;
  const ClusterDocument::Write write = [&](const ClusterState& state, crdt::Stamp stamp,
                                           ClusterState& delta) -> Result<void> {
    const auto user = stored_user(state, checked.name);
    if (!user || user->disabled || user->password_hash != checked.password_hash)
      return std::unexpected(services::accounts::user_changed());
    const auto own = sessions(user->name, now);
    if (own.size() >= Sessions::kPerUserMax || state.sessions.entries().size() >= Sessions::kMax) {
      if (own.empty()) return std::unexpected(Sessions::full());
      delta.sessions.remove(key_of(std::ranges::min(own, {}, &StoredSession::expires).token), stamp);
    }
    const crdt::Stamp password = state.users.entries().at(user->name).stamp;
    token = services::accounts::signed_token(*keys_, token_subject(user->name, password), now);
    const SessionRecord record{user->name, now + Sessions::kLifetime, password, now, client};
    delta.sessions.put(key_of(core::sha256(token)), record.encode(), stamp);
    return {};
  };
  KADENZA_TRY_VOID(document_.write(write));
  return token;
}

Result<void> DocumentBook::remove_sessions(const std::vector<core::Digest>& tokens) {
  return document_.write([&](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    for (const core::Digest& token : tokens) delta.sessions.remove(key_of(token), stamp);
    return {};
  });
}

Result<void> DocumentBook::renew_session(const core::Digest& token) {
  return document_.write(
      [&](const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
        const std::string* known = now.sessions.find(key_of(token));
        if (!known) return {};
        KADENZA_TRY(SessionRecord record, SessionRecord::decode(*known));
        const core::WallTime later = stamp.wall() + Sessions::kLifetime;
        if (later - record.expires < Sessions::kWorthSaving) return {};  // another request was first
        record.expires = later;
        delta.sessions.put(key_of(token), record.encode(), stamp);
        return {};
      });
}

std::vector<core::AppPassword> DocumentBook::app_passwords(std::string_view user) const {
  const auto view = document_.view();
  std::vector<core::AppPassword> found;
  for (const auto& [key, entry] : app_password_records(view->state, user)) {
    const auto record = live_app_password(view->state, key);
    if (!record) continue;
    found.push_back({key.substr(user.size() + 1), record->label(),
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
        if (!now.users.find(user)) return std::unexpected(unknown_user(user));
        const auto count = [](const auto& records) {
          const auto has_value = [](const auto& record) { return record.second.value.has_value(); };
          return static_cast<std::size_t>(std::ranges::count_if(records, has_value));
        };
        if (count(app_password_records(now, user)) >= kAppPasswordRecordsPerUserMax ||
            count(now.app_passwords.entries()) >= kAppPasswordRecordsMax) {
          return core::fail(Errc::kNoSpace,
                            core::message("app_password_records_full",
                                          "A cluster records at most {} app passwords, and {} per user, "
                                          "including revoked ones. Removing a user frees theirs.",
                                          kAppPasswordRecordsMax, kAppPasswordRecordsPerUserMax));
        }
        put_app_password(delta, *keys_, user, password, stamp);
        return {};
      });
}

Result<void> DocumentBook::remove_app_password(std::string_view user, std::string_view id) {
  return document_.write([&](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    const std::string key = app_password_key(user, id);
    delta.app_passwords.remove(key, stamp);
    delta.app_passwords.put(revocation_key(key), "", stamp);
    return {};
  });
}

core::Task<void> DocumentBook::spread() {
  return exchange_.spread();
}

Result<void> DocumentBook::take_along(const AccountsData& alone) {
  return document_.write([&](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    for (const StoredUser& user : alone.users) put_user(delta, user, stamp);
    for (const std::string& name : alone.removed) {
      if (!delta.users.find(name)) delta.users.remove(name, stamp);
    }
    for (const StoredSession& session : alone.sessions) {
      const SessionRecord record{session.principal.user, session.expires, stamp, session.created,
                                 session.client};
      delta.sessions.put(key_of(session.token), record.encode(), stamp);
    }
    for (const auto& [user, passwords] : alone.app_passwords) {
      for (const auto& password : passwords) put_app_password(delta, *keys_, user, password, stamp);
    }
    return {};
  });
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

}  // namespace kadenza::distributed::cluster
