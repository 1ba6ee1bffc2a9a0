// SPDX-License-Identifier: AGPL-3.0-or-later
#include <string>
#include <utility>
#include <vector>

#include "views/accounts/account_routes.hpp"
#include "views/accounts/common.hpp"
#include "views/http_date.hpp"
#include "views/link_base.hpp"

namespace kadenza::views {
namespace accounts {
namespace {

void write_user(JsonWriter& json, const core::UserInfo& user) {
  json.member("user", user.name).member("role", core::to_string(user.role)).member("disabled", user.disabled);
  if (!user.renamed_from.empty()) json.member("renamed_from", user.renamed_from);
}

void write_session(JsonWriter& json, const core::SessionInfo& session) {
  json.member("id", session.id).member("client", session.client).key("created");
  session.created == core::WallTime() ? json.null() : json.value(rfc3339(session.created));
  json.member("last_used", rfc3339(session.last_used)).member("expires", rfc3339(session.expires));
  json.member("current", session.current);
}

void write_app_password(JsonWriter& json, const core::AppPassword& password) {
  json.member("id", password.id).member("label", password.label).member("created", rfc3339(password.created));
}

Response user_response(const core::UserInfo& user, http::status status) {
  JsonWriter json;
  write_user(json.begin_object(), user);
  return json_response(json.end_object().take(), status);
}

/// The caller, or the user whom an administrator names with ?user=.
core::Result<std::string> target_user(const Request& request) {
  const core::Principal& caller = *request.principal;
  const std::string_view named = request.parameter("user").value_or(caller.login());
  if (named == caller.login()) return caller.key();
  if (caller.role != core::Role::kAdmin)
    return core::fail(core::Errc::kForbidden,
                      core::message("administrator_required", "Only an administrator can do this."));
  return std::string(named);
}

core::Result<core::UserUpdate> update_of(const boost::json::object& object) {
  core::UserUpdate update;
  KADENZA_TRY(update.password, text_member(object, "password"));
  KADENZA_TRY(update.role, role_member(object));
  if (const auto* disabled = object.if_contains("disabled")) {
    if (!disabled->is_bool())
      return core::fail(core::Errc::kInvalidArgument, "\"disabled\" must be true or false.");
    update.disabled = disabled->get_bool();
  }
  if (!update.password && !update.role && !update.disabled)
    return core::fail(core::Errc::kInvalidArgument, R"(The request needs "role", "disabled" or "password".)");
  return update;
}

Outcome get_users(Environment& environment, Request&) {
  co_return list_response(environment.users->list(), write_user);
}

Outcome post_user(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto object, co_await read_object(request));
  KADENZA_CO_TRY(const auto name, required_text(object, "user"));
  KADENZA_CO_TRY(const auto password, required_text(object, "password"));
  KADENZA_CO_TRY(const auto given_role, role_member(object));
  const core::Role role = given_role.value_or(core::Role::kListener);
  KADENZA_CO_TRY(const auto user, co_await environment.users->add(name, password, role, request.receipt));
  co_return user_response(user, http::status::created);
}

Outcome patch_user(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto object, co_await read_object(request));
  KADENZA_CO_TRY(const auto update, update_of(object));
  const std::string name(request.argument);
  KADENZA_CO_TRY(const auto user, co_await environment.users->update(name, update, request.receipt));
  co_return user_response(user, http::status::ok);
}

Outcome delete_user(Environment& environment, Request& request) {
  const std::string name(request.argument);
  KADENZA_CO_TRY_VOID(co_await environment.users->remove(name, request.receipt));
  co_return empty_response(http::status::no_content);
}

Outcome put_password(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto object, co_await read_object(request));
  KADENZA_CO_TRY(const auto current, required_text(object, "current_password"));
  KADENZA_CO_TRY(const auto next, required_text(object, "password"));
  auto change = environment.users->change_password(request.principal->key(), current, next, request.source(),
                                                   user_agent(request), request.receipt);
  KADENZA_CO_TRY(const auto session, co_await std::move(change));
  co_return session_response(session, http::status::ok);
}

Outcome get_sessions(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto user, target_user(request));
  KADENZA_CO_TRY(const auto sessions, environment.users->sessions(user, request.token));
  co_return list_response(sessions, write_session);
}

Outcome delete_other_sessions(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto user, target_user(request));
  const std::string token(request.token);
  KADENZA_CO_TRY_VOID(co_await environment.users->end_other_sessions(user, token, request.receipt));
  co_return empty_response(http::status::no_content);
}

Outcome delete_one_session(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto user, target_user(request));
  const std::vector<std::string> ids{std::string(request.argument)};
  KADENZA_CO_TRY_VOID(co_await environment.users->end_sessions(user, ids, request.receipt));
  co_return empty_response(http::status::no_content);
}

Outcome get_app_passwords(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto user, target_user(request));
  KADENZA_CO_TRY(const auto passwords, environment.users->app_passwords(user));
  co_return list_response(passwords, write_app_password);
}

Outcome post_app_password(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto object, co_await read_object(request));
  KADENZA_CO_TRY(const auto label, required_text(object, "label"));
  KADENZA_CO_TRY(const auto created, co_await environment.users->add_app_password(request.principal->key(),
                                                                                  label, request.receipt));
  JsonWriter json;
  write_app_password(json.begin_object(), created);
  json.member("server", link_base(environment, request));
  co_return secret_response(json.member("password", created.password).end_object().take(),
                            http::status::created);
}

Outcome delete_app_password(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto user, target_user(request));
  const std::string id(request.argument);
  KADENZA_CO_TRY_VOID(co_await environment.users->remove_app_password(user, id, request.receipt));
  co_return empty_response(http::status::no_content);
}

}  // namespace
}  // namespace accounts

std::vector<Route> user_routes() {
  using namespace accounts;
  using enum Access;
  using http::verb;
  return {
      {verb::get, "/api/v1/users", kAdmin, handle<get_users>, {}},
      {verb::post, "/api/v1/users", kAdmin, handle<post_user>, {}},
      {verb::patch, "/api/v1/users/{name}", kAdmin, handle<patch_user>, {}},
      {verb::delete_, "/api/v1/users/{name}", kAdmin, handle<delete_user>, {}},
      {verb::put, "/api/v1/account/password", kLogIn, handle<put_password>, {}},
      {verb::get, "/api/v1/sessions", kLogIn, handle<get_sessions>, {"user"}},
      {verb::delete_, "/api/v1/sessions", kLogIn, handle<delete_other_sessions>, {"user"}},
      {verb::delete_, "/api/v1/sessions/{id}", kLogIn, handle<delete_one_session>, {"user"}},
      {verb::get, "/api/v1/app-passwords", kLogIn, handle<get_app_passwords>, {"user"}},
      {verb::post, "/api/v1/app-passwords", kLogIn, handle<post_app_password>, {}},
      {verb::delete_, "/api/v1/app-passwords/{id}", kLogIn, handle<delete_app_password>, {"user"}},
  };
}

}  // namespace kadenza::views
