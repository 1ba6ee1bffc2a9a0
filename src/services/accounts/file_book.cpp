// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/file_book.hpp"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include <boost/asio/awaitable.hpp>
#include <fmt/format.h>

#include "core/sha256.hpp"
#include "services/accounts/password.hpp"

namespace kadenza::services::accounts {
namespace {

constexpr std::size_t kTokenBytes = 32;
constexpr std::size_t kAccountIdBytes = 10;

template <class Users>
auto find_user(Users& users, std::string_view name_or_key) {
  const std::string_view name = core::account_name_of(name_or_key);
  const std::string_view id = core::account_id_of(name_or_key);
  return std::ranges::find_if(users, [&](const StoredUser& user) {
    return user.name == name && (id.empty() || user.account_id == id);
  });
}

}  // namespace

core::Result<FileBook::Opened> FileBook::open(std::filesystem::path file, const core::Clock& clock) {
  KADENZA_TRY(std::optional<AccountsData> data, load_accounts(file));
  std::shared_ptr<FileBook> book(new FileBook(std::move(file), clock));
  KADENZA_TRY(book->has_key_file_, load_secrets_key(book->file_, book->keys_));
  if (data) {
    for (StoredSession& session : std::exchange(data->sessions, {}))
      (void)book->sessions_.add(std::move(session));
    book->data_ = std::move(*data);
  }
  return Opened{std::move(book), !data};
}

core::Result<void> FileBook::save() {
  return change([](AccountsData&) { return core::Result<void>(); });
}

core::Result<void> FileBook::change(const std::function<core::Result<void>(AccountsData&)>& edit) {
  const std::lock_guard writing(file_mutex_);
  AccountsData next = data_;
  next.sessions = sessions_.all(clock_.wall_now());
  const auto before = next.sessions;
  KADENZA_TRY_VOID(edit(next));
  KADENZA_TRY_VOID(save_accounts(file_, next));
  if (next.sessions.size() < before.size()) {
    std::unordered_set<core::Digest> kept;
    for (const StoredSession& session : next.sessions) kept.insert(session.token);
    for (const StoredSession& session : before) {
      if (!kept.contains(session.token)) sessions_.remove(session.token);
    }
  }
  next.sessions = {};
  const std::unique_lock lock(mutex_);
  data_ = std::move(next);
  return {};
}

std::vector<StoredUser> FileBook::users() const {
  const std::shared_lock lock(mutex_);
  return data_.users;
}

std::optional<StoredUser> FileBook::user(std::string_view name) const {
  const std::shared_lock lock(mutex_);
  const auto user = find_user(data_.users, name);
  return user == data_.users.end() ? std::nullopt : std::optional(*user);
}

std::vector<StoredUser> FileBook::users_called(std::string_view name) const {
  auto found = user(name);
  if (!found || found->name != name) return {};
  return {std::move(*found)};
}

std::vector<std::string> FileBook::removed_accounts() const {
  const std::shared_lock lock(mutex_);
  std::vector<std::string> keys(data_.removed_keys.begin(), data_.removed_keys.end());
  // The first account with a name has no id, so the name is its key.
  for (const std::string& name : data_.removed) {
    const auto user = find_user(data_.users, name);
    if (user == data_.users.end() || !user->account_id.empty()) keys.push_back(name);
  }
  return keys;
}

core::Result<StoredUser> FileBook::add_user(StoredUser user) {
  const auto added = change([&](AccountsData& data) -> core::Result<void> {
    KADENZA_TRY_VOID(check_name_free(user.name, data.users));
    if (data.removed.contains(user.name)) user.account_id = random_secret(kAccountIdBytes);
    data.users.push_back(user);
    return {};
  });
  if (!added) return std::unexpected(added.error());
  return user;
}

core::Result<void> FileBook::update_user(std::string_view name, const UserChange& wanted) {
  return change([&](AccountsData& data) -> core::Result<void> {
    const auto user = find_user(data.users, name);
    if (user == data.users.end()) return std::unexpected(unknown_user(name));
    user->password_hash = wanted.password_hash.value_or(user->password_hash);
    user->role = wanted.role.value_or(user->role);
    user->disabled = wanted.disabled.value_or(user->disabled);
    for (const auto& [field, value] : wanted.profile) user->profile[field] = value;
    std::erase_if(user->profile, [](const auto& field) { return field.second.empty(); });
    if (wanted.password_hash || user->disabled)
      std::erase_if(data.sessions, [&](const auto& session) { return session.principal.user == user->name; });
    return {};
  });
}

core::Result<void> FileBook::remove_user(std::string_view name) {
  return change([&](AccountsData& data) -> core::Result<void> {
    const auto user = find_user(data.users, name);
    if (user == data.users.end()) return std::unexpected(unknown_user(name));
    std::erase_if(data.sessions, [&](const auto& session) { return session.principal.user == user->name; });
    data.app_passwords.erase(user->name);
    std::erase_if(data.secrets, [&](const auto& entry) { return entry.first.first == user->name; });
    data.removed.insert(user->name);
    if (!user->account_id.empty()) data.removed_keys.insert(user->key());
    data.users.erase(user);
    return {};
  });
}

std::optional<Sessions::Check> FileBook::check(std::string_view, const core::Digest& hash,
                                               core::WallTime now) const {
  auto session = sessions_.check(hash, now);
  if (!session) return std::nullopt;
  const std::shared_lock lock(mutex_);
  const auto user = std::ranges::find(data_.users, session->principal.user, &StoredUser::name);
  if (user == data_.users.end()) return std::nullopt;
  session->principal = user->principal();
  return session;
}

std::vector<StoredSession> FileBook::sessions(std::string_view user, core::WallTime now) const {
  auto all = sessions_.all(now);
  std::erase_if(all, [&](const StoredSession& session) {
    return session.principal.user != core::account_name_of(user);
  });
  return all;
}

core::Result<std::string> FileBook::add_session(const StoredUser& checked, std::string client,
                                                core::WallTime now) {
  std::string token = random_secret(kTokenBytes);
  const core::Digest hash = core::sha256(token);
  const auto saved = change([&](AccountsData& data) -> core::Result<void> {
    const auto user = std::ranges::find(data.users, checked.name, &StoredUser::name);
    if (user == data.users.end() || user->disabled || user->password_hash != checked.password_hash)
      return std::unexpected(user_changed());
    sessions_.remove_expired(now);
    KADENZA_TRY_VOID(
        sessions_.add({hash, user->principal(), now + Sessions::kLifetime, now, std::move(client)}));
    data.sessions = sessions_.all(now);
    return {};
  });
  if (saved) return token;
  sessions_.remove(hash);
  return std::unexpected(saved.error());
}

core::Result<void> FileBook::remove_sessions(const std::vector<core::Digest>& tokens) {
  for (const core::Digest& token : tokens) sessions_.remove(token);  // even if the disk fails
  return save();
}

core::Result<void> FileBook::remove_other_sessions(std::string_view user, const core::Digest& kept) {
  if (!this->user(user)) return std::unexpected(unknown_user(user));
  std::vector<core::Digest> tokens;
  for (const StoredSession& session : sessions(user, clock_.wall_now())) {
    if (session.token != kept) tokens.push_back(session.token);
  }
  return remove_sessions(tokens);
}

core::Result<void> FileBook::renew_session(const core::Digest&, core::WallTime) {
  return save();  // check() moved the expiry in memory
}

std::vector<core::AppPassword> FileBook::app_passwords(std::string_view user) const {
  const std::shared_lock lock(mutex_);
  const auto found = data_.app_passwords.find(core::account_name_of(user));
  return found == data_.app_passwords.end() ? std::vector<core::AppPassword>() : found->second;
}

std::optional<std::string> FileBook::app_password_owner(std::string_view id) const {
  const std::shared_lock lock(mutex_);
  for (const auto& [user, passwords] : data_.app_passwords) {
    if (std::ranges::count(passwords, id, &core::AppPassword::id) > 0) return user;
  }
  return std::nullopt;
}

core::Result<void> FileBook::add_app_password(std::string_view user, core::AppPassword password) {
  return change([&](AccountsData& data) -> core::Result<void> {
    const auto owner = find_user(data.users, user);
    if (owner == data.users.end()) return std::unexpected(unknown_user(user));
    data.app_passwords[owner->name].push_back(std::move(password));
    return {};
  });
}

core::Result<void> FileBook::remove_app_password(std::string_view user, std::string_view id) {
  return change([&](AccountsData& data) -> core::Result<void> {
    std::erase_if(data.app_passwords[std::string(core::account_name_of(user))],
                  [&](const auto& one) { return one.id == id; });
    return {};
  });
}

core::Result<std::optional<std::string>> FileBook::secret(std::string_view user,
                                                          std::string_view name) const {
  const std::string owner(core::account_name_of(user));
  const std::shared_lock lock(mutex_);
  const auto found = data_.secrets.find({owner, std::string(name)});
  if (found == data_.secrets.end()) return std::nullopt;
  // The key of a removed account does not name its successor.
  const auto account = find_user(data_.users, user);
  if (!user.empty() && (account == data_.users.end() || account->key() != user)) return std::nullopt;
  auto unsealed = keys_.unseal(found->second, secret_context(owner, name));
  if (!unsealed) return std::unexpected(secret_locked());
  return std::move(unsealed->text);
}

core::Result<void> FileBook::put_secret(std::string_view user, std::string_view name,
                                        std::optional<std::string> text) {
  return change([&](AccountsData& data) -> core::Result<void> {
    const auto account = find_user(data.users, user);
    if (!user.empty() && (account == data.users.end() || account->key() != user))
      return std::unexpected(unknown_user(user));
    const std::pair<std::string, std::string> key(core::account_name_of(user), name);
    if (!text) {
      data.secrets.erase(key);
      return {};
    }
    if (!has_key_file_) KADENZA_TRY_VOID(create_secrets_key(file_, keys_));
    has_key_file_ = true;
    data.secrets[key] = keys_.seal(*text, secret_context(key.first, name));
    return {};
  });
}

core::Task<void> FileBook::spread() {
  co_return;
}

core::Task<bool> FileBook::replicate() {
  co_return true;
}

}  // namespace kadenza::services::accounts
