// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/control/account_commands.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/blocking.hpp"

namespace kadenza::distributed::control {
namespace {

namespace json = boost::json;
using core::Errc;
using core::fail;
using core::Result;
using core::Task;

json::object in_json(const core::Principal& user) {
  return {{"user", user.user}, {"role", core::to_string(user.role)}};
}

json::value list(const AccountParts& parts) {
  json::array users;
  for (const core::Principal& user : parts.accounts.users()) users.push_back(in_json(user));
  return {{"users", std::move(users)}};
}

Result<core::Principal> user_param(const AccountParts& parts, const json::object& params) {
  KADENZA_TRY(const std::string name, text_param(params, "user"));
  const auto users = parts.accounts.users();
  const auto found = std::ranges::find(users, name, &core::Principal::user);
  if (found == users.end()) return fail(Errc::kNotFound, fmt::format("There is no user called {}.", name));
  return *found;
}

/// Writes on the pool that may block, and tells the other nodes.
Task<Result<json::value>> change(const AccountParts& parts, core::Principal user,
                                 std::function<Result<void>()> write) {
  auto written = co_await core::run_on(parts.blocking, std::move(write));
  if (!written) co_return std::unexpected(std::move(written).error());
  co_await parts.accounts.spread();
  json::object answer = in_json(user);
  if (parts.unreached) {
    json::array behind = co_await parts.unreached();
    if (!behind.empty()) answer["unreached"] = std::move(behind);
  }
  co_return answer;
}

Task<Result<json::value>> add(const AccountParts& parts, json::object params) {
  KADENZA_CO_TRY(const std::string name, text_param(params, "user"));
  KADENZA_CO_TRY(const std::string password, text_param(params, "password"));
  KADENZA_CO_TRY(const std::string role_name, text_param(params, "role"));
  const auto role = core::parse_role(role_name);
  if (!role) co_return fail(Errc::kInvalidArgument, "a role is listener, uploader or admin");
  std::function<Result<void>()> write = [&accounts = parts.accounts, name, password, role = *role] {
    return accounts.create_user(name, password, role);
  };
  core::Principal user{name, *role};
  co_return co_await change(parts, std::move(user), std::move(write));
}

Task<Result<json::value>> set_password(const AccountParts& parts, json::object params) {
  KADENZA_CO_TRY(const core::Principal user, user_param(parts, params));
  KADENZA_CO_TRY(const std::string password, text_param(params, "password"));
  std::function<Result<void>()> write = [&accounts = parts.accounts, name = user.user, password] {
    return accounts.set_password(name, password);
  };
  co_return co_await change(parts, user, std::move(write));
}

Task<Result<json::value>> remove(const AccountParts& parts, json::object params) {
  KADENZA_CO_TRY(const core::Principal user, user_param(parts, params));
  std::function<Result<void>()> write = [&accounts = parts.accounts, name = user.user] {
    return accounts.remove_user(name);
  };
  co_return co_await change(parts, user, std::move(write));
}

Task<Result<json::value>> link(const AccountParts& parts, json::object params) {
  KADENZA_CO_TRY(const core::Principal user, user_param(parts, params));
  const std::vector<std::string> urls = parts.urls();
  if (urls.empty()) co_return fail(Errc::kUnavailable, "The node is still starting; try again in a moment.");
  KADENZA_CO_TRY(const std::string code, co_await parts.accounts.one_time_code(user, core::Deadline::max()));
  json::object answer = in_json(user);
  answer["server"] = urls.front();
  answer["code"] = code;
  answer["url"] = fmt::format("{}/#code={}", urls.front(), code);
  answer["expires_seconds"] = std::chrono::seconds(core::kOneTimeCodeLifetime).count();
  co_return answer;
}

}  // namespace

void add_account_commands(ControlServer& control, AccountParts parts) {
  control.add("account.list", [parts](json::object) -> Task<Result<json::value>> { co_return list(parts); });
  control.add("account.add", [parts](json::object params) { return add(parts, std::move(params)); });
  control.add("account.password",
              [parts](json::object params) { return set_password(parts, std::move(params)); });
  control.add("account.remove", [parts](json::object params) { return remove(parts, std::move(params)); });
  control.add("account.link", [parts](json::object params) { return link(parts, std::move(params)); });
}

}  // namespace kadenza::distributed::control
