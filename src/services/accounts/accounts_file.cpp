// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/accounts_file.hpp"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <sodium.h>

#include "core/replace_file.hpp"

namespace kadenza::services::accounts {
namespace {

namespace json = boost::json;

constexpr int kVersion = 1;
constexpr std::size_t kFileBytesMax = 64u << 20;
constexpr mode_t kAccountsFileMode = 0600;

std::filesystem::path secrets_key_file(std::filesystem::path accounts) {
  return accounts += ".key";
}

std::string sealed_to_hex(std::string_view bytes) {
  std::string hex(bytes.size() * 2 + 1, '\0');
  sodium_bin2hex(hex.data(), hex.size(), reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
  hex.pop_back();
  return hex;
}

/// Damage shows when it is unsealed.
std::string sealed_from_hex(std::string_view hex) {
  std::string bytes(hex.size() / 2, '\0');
  std::size_t length = 0;
  (void)sodium_hex2bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), hex.data(), hex.size(),
                       nullptr, &length, nullptr);
  bytes.resize(length);
  return bytes;
}

core::Role role_of(const json::value& value) {
  const auto number = value.to_number<int>();
  if (number < static_cast<int>(core::Role::kListener) || number > static_cast<int>(core::Role::kAdmin)) {
    throw std::out_of_range("unknown role");
  }
  return static_cast<core::Role>(number);
}

std::string text_of(const json::value& value) {
  return std::string(value.as_string());
}

/// For members that older files lack.
json::value member_or(const json::object& object, std::string_view key, json::value otherwise) {
  const auto* found = object.if_contains(key);
  return found != nullptr ? *found : std::move(otherwise);
}

core::WallTime time_of(const json::value& value) {
  return core::WallTime(std::chrono::milliseconds(value.to_number<std::int64_t>()));
}

StoredUser user_of(const json::value& value) {
  const json::object& object = value.as_object();
  core::Profile profile;
  const json::value fields = member_or(object, "profile", json::object());
  for (const auto& field : fields.as_object()) profile.emplace(field.key(), text_of(field.value()));
  return {text_of(object.at("name")),
          text_of(object.at("password_hash")),
          role_of(object.at("role")),
          member_or(object, "disabled", false).as_bool(),
          text_of(member_or(object, "account_id", "")),
          "",
          std::move(profile)};
}

/// None of an unknown user: whoever is created while the file is written may have only a session in it.
std::optional<StoredSession> session_of(const json::value& value, const std::vector<StoredUser>& users) {
  const json::object& object = value.as_object();
  const auto token = core::Digest::parse(text_of(object.at("token_sha256")));
  if (!token) throw std::out_of_range("a token's hash is malformed");
  const std::string name = text_of(object.at("user"));
  const auto user = std::ranges::find(users, name, &StoredUser::name);
  if (user == users.end()) return std::nullopt;
  return StoredSession{*token, user->principal(), time_of(object.at("expires_ms")),
                       time_of(member_or(object, "created_ms", 0)), text_of(member_or(object, "client", ""))};
}

AccountsData data_of(const json::value& value) {
  const json::object& object = value.as_object();
  if (object.at("version").to_number<int>() != kVersion) throw std::out_of_range("unknown version");
  AccountsData data;
  for (const json::value& user : object.at("users").as_array()) data.users.push_back(user_of(user));
  for (const json::value& session : object.at("sessions").as_array()) {
    if (auto known = session_of(session, data.users)) data.sessions.push_back(std::move(*known));
  }
  const json::value app_passwords = member_or(object, "app_passwords", json::array());
  for (const json::value& one : app_passwords.as_array()) {
    data.app_passwords[text_of(one.at("user"))].push_back({text_of(one.at("id")), text_of(one.at("label")),
                                                           time_of(one.at("created_ms")),
                                                           text_of(one.at("password"))});
  }
  const json::value removed = member_or(object, "removed", json::array());
  for (const json::value& name : removed.as_array()) data.removed.insert(text_of(name));
  const json::value removed_keys = member_or(object, "removed_keys", json::array());
  for (const json::value& key : removed_keys.as_array()) data.removed_keys.insert(text_of(key));
  const json::value secrets = member_or(object, "secrets", json::array());
  for (const json::value& one : secrets.as_array())
    data.secrets[{text_of(one.at("user")), text_of(one.at("name"))}] =
        sealed_from_hex(text_of(one.at("sealed")));
  return data;
}

}  // namespace

core::Result<AccountsData> parse_accounts(std::string_view text) {
  try {
    return data_of(json::parse({text.data(), text.size()}));
  } catch (const std::exception& error) {
    return core::fail(core::Errc::kCorrupted,
                      core::message("accounts_file_corrupt",
                                    "The accounts file cannot be parsed ({}). Restore it from a backup, or "
                                    "move it away to start with a new administrator.",
                                    error.what()));
  }
}

std::string serialise_accounts(const AccountsData& data) {
  json::array users;
  for (const StoredUser& user : data.users) {
    users.push_back(json::object{{"name", user.name},
                                 {"password_hash", user.password_hash},
                                 {"role", static_cast<int>(user.role)},
                                 {"disabled", user.disabled},
                                 {"account_id", user.account_id},
                                 {"profile", json::value_from(user.profile)}});
  }
  json::array sessions;
  for (const StoredSession& session : data.sessions) {
    sessions.push_back(json::object{{"token_sha256", session.token.text()},
                                    {"user", session.principal.user},
                                    {"expires_ms", session.expires.time_since_epoch().count()},
                                    {"created_ms", session.created.time_since_epoch().count()},
                                    {"client", session.client}});
  }
  json::array app_passwords;
  for (const auto& [user, passwords] : data.app_passwords) {
    for (const core::AppPassword& one : passwords) {
      app_passwords.push_back(json::object{{"user", user},
                                           {"id", one.id},
                                           {"label", one.label},
                                           {"created_ms", one.created.time_since_epoch().count()},
                                           {"password", one.password}});
    }
  }
  json::array secrets;
  for (const auto& [key, sealed] : data.secrets)
    secrets.push_back(
        json::object{{"user", key.first}, {"name", key.second}, {"sealed", sealed_to_hex(sealed)}});
  return json::serialize(json::object{{"version", kVersion},
                                      {"users", std::move(users)},
                                      {"sessions", std::move(sessions)},
                                      {"app_passwords", std::move(app_passwords)},
                                      {"secrets", std::move(secrets)},
                                      {"removed", json::value_from(data.removed)},
                                      {"removed_keys", json::value_from(data.removed_keys)}});
}

core::Result<std::optional<AccountsData>> load_accounts(const std::filesystem::path& file) {
  std::error_code error;
  const auto size = std::filesystem::file_size(file, error);
  if (error == std::errc::no_such_file_or_directory) return std::nullopt;
  if (error) {
    return core::fail(core::Errc::kInternal, core::message("path_unreadable", "Cannot read {}: {}.",
                                                           file.string(), error.message()));
  }
  if (size > kFileBytesMax) {
    return core::fail(
        core::Errc::kCorrupted,
        core::message("accounts_file_too_large", "{} is too large to be an accounts file.", file.string()));
  }
  std::ifstream in(file, std::ios::binary);
  const std::string text{std::istreambuf_iterator<char>(in), {}};
  if (!in) return core::fail(core::Errc::kInternal, fmt::format("Cannot read {}.", file.string()));
  KADENZA_TRY(AccountsData data, parse_accounts(text));
  return data;
}

core::Result<void> save_accounts(const std::filesystem::path& file, const AccountsData& data) {
  return core::replace_file(file, serialise_accounts(data), kAccountsFileMode);
}

std::string secret_context(std::string_view user, std::string_view name) {
  return fmt::format("{}/{}", name, user);
}

core::Result<bool> load_secrets_key(const std::filesystem::path& file, AccountKeys& keys) {
  const auto path = secrets_key_file(file);
  AccountKeys::Key key{};
  std::error_code error;
  const auto size = std::filesystem::file_size(path, error);
  if (error == std::errc::no_such_file_or_directory) return false;
  if (!error && size != key.size()) {
    return core::fail(
        core::Errc::kCorrupted,
        core::message("accounts_key_corrupt",
                      "{} is corrupt: it has {} bytes instead of {}. Restore it from a backup, or move it "
                      "away and enter the scrobbling settings and tokens again.",
                      path.string(), size, key.size()));
  }
  std::ifstream in(path, std::ios::binary);
  if (!in.read(reinterpret_cast<char*>(key.data()), static_cast<std::streamsize>(key.size())))
    return core::fail(core::Errc::kInternal, fmt::format("Cannot read {}.", path.string()));
  keys.set({key});
  return true;
}

core::Result<void> create_secrets_key(const std::filesystem::path& file, AccountKeys& keys) {
  AccountKeys::Key key{};
  crypto_kdf_keygen(key.data());
  const std::string_view bytes(reinterpret_cast<const char*>(key.data()), key.size());
  KADENZA_TRY_VOID(core::replace_file(secrets_key_file(file), bytes, kAccountsFileMode));
  keys.set({key});
  return {};
}

}  // namespace kadenza::services::accounts
