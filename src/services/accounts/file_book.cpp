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

}  // namespace

core::Result<FileBook::Opened> FileBook::open(std::filesystem::path file, const core::Clock& clock) {
  KADENZA_TRY(std::optional<AccountsData> data, load_accounts(file));
  std::shared_ptr<FileBook> book(new FileBook(std::move(file), clock));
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
  const auto user = std::ranges::find(data_.users, name, &StoredUser::name);
  return user == data_.users.end() ? std::nullopt : std::optional(*user);
}

core::Result<void> FileBook::add_user(StoredUser user) {
  return change([&](AccountsData& data) -> core::Result<void> {
    if (std::ranges::count(data.users, user.name, &StoredUser::name) > 0) {
      return core::fail(
          core::Errc::kConflict,
          core::message("user_already_exists", "There is already a user called {}.", user.name));
    }
    if (data.removed.contains(user.name)) user.account_id = random_secret(kAccountIdBytes);
    data.users.push_back(std::move(user));
    return {};
  });
}

core::Result<void> FileBook::update_user(std::string_view name, const UserChange& wanted) {
  return change([&](AccountsData& data) -> core::Result<void> {
    const auto user = std::ranges::find(data.users, name, &StoredUser::name);
    if (user == data.users.end()) return std::unexpected(unknown_user(name));
    user->password_hash = wanted.password_hash.value_or(user->password_hash);
    user->role = wanted.role.value_or(user->role);
    user->disabled = wanted.disabled.value_or(user->disabled);
    if (wanted.password_hash || user->disabled)
      std::erase_if(data.sessions, [&](const auto& session) { return session.principal.user == name; });
    return {};
  });
}

core::Result<void> FileBook::remove_user(std::string_view name) {
  return change([&](AccountsData& data) -> core::Result<void> {
    if (std::erase_if(data.users, [&](const StoredUser& user) { return user.name == name; }) == 0)
      return std::unexpected(unknown_user(name));
    std::erase_if(data.sessions, [&](const auto& session) { return session.principal.user == name; });
    data.app_passwords.erase(std::string(name));
    data.removed.emplace(name);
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
  std::erase_if(all, [&](const StoredSession& session) { return session.principal.user != user; });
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

core::Result<void> FileBook::renew_session(const core::Digest&) {
  return save();  // check() moved the expiry in memory
}

std::vector<core::AppPassword> FileBook::app_passwords(std::string_view user) const {
  const std::shared_lock lock(mutex_);
  const auto found = data_.app_passwords.find(user);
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
    if (std::ranges::count(data.users, user, &StoredUser::name) == 0)
      return std::unexpected(unknown_user(user));
    data.app_passwords[std::string(user)].push_back(std::move(password));
    return {};
  });
}

core::Result<void> FileBook::remove_app_password(std::string_view user, std::string_view id) {
  return change([&](AccountsData& data) -> core::Result<void> {
    std::erase_if(data.app_passwords[std::string(user)], [&](const auto& one) { return one.id == id; });
    return {};
  });
}

core::Task<void> FileBook::spread() {
  co_return;
}

}  // namespace kadenza::services::accounts
