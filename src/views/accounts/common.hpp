// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/json/object.hpp>

#include "core/users.hpp"
#include "views/json_writer.hpp"
#include "views/problem.hpp"
#include "views/router.hpp"

/// Request parsing and response writing shared by the account handlers. A handler returns a Result, and
/// handle() turns its error into a problem response.
namespace kadenza::views::accounts {

using Outcome = core::Task<core::Result<Response>>;

/// Makes a Handler of a function that needs `environment.users` and may fail.
template <Outcome (*operation)(Environment&, Request&)>
core::Task<Response> handle(Environment& environment, Request& request) {
  if (environment.users == nullptr)
    co_return problem({core::Errc::kUnavailable, "This node does not manage users."});
  auto response = co_await operation(environment, request);
  if (!response) co_return problem(response.error());
  co_return std::move(*response);
}

core::Task<core::Result<boost::json::object>> read_object(Request& request);
// These fail with kInvalidArgument, naming the member.
core::Result<std::string> required_text(const boost::json::object& object, std::string_view name);
core::Result<std::optional<core::Role>> role_member(const boost::json::object& object);
core::Result<std::int64_t> count_member(const boost::json::object& object, std::string_view name,
                                        std::int64_t largest, std::int64_t otherwise);

std::string user_agent(const Request& request);
/// JSON that holds a secret, which no cache may store.
Response secret_response(std::string json, http::status status);
/// Writes `user` and `role`, and `renamed_from` if the account lost its name to another account.
void write_principal(JsonWriter& json, const core::Principal& principal);
Response session_response(const core::Session& session, http::status status);

/// {"items": [...]}, with `write_members` for each object.
template <class Items, class Write>
Response list_response(const Items& items, Write write_members) {
  JsonWriter json;
  json.begin_object().key("items").begin_array();
  for (const auto& item : items) {
    write_members(json.begin_object(), item);
    json.end_object();
  }
  return json_response(json.end_array().end_object().take());
}

}  // namespace kadenza::views::accounts
