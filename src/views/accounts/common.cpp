// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/accounts/common.hpp"

#include <fmt/format.h>

#include "views/admission/budgets.hpp"
#include "views/http_date.hpp"

namespace kadenza::views::accounts {

core::Task<core::Result<boost::json::object>> read_object(Request& request) {
  return read_json(request.body, kUnbudgetedBytes);
}

core::Result<std::string> required_text(const boost::json::object& object, std::string_view name) {
  KADENZA_TRY(auto text, text_member(object, name));
  if (!text) return core::fail(core::Errc::kInvalidArgument, fmt::format("The request needs \"{}\".", name));
  return std::move(*text);
}

core::Result<std::optional<core::Role>> role_member(const boost::json::object& object) {
  KADENZA_TRY(const auto name, text_member(object, "role"));
  if (!name) return std::nullopt;
  if (const auto role = core::parse_role(*name)) return role;
  return core::fail(core::Errc::kInvalidArgument,
                    core::message("invalid_user_role", "The role must be listener, uploader or admin."));
}

core::Result<std::int64_t> count_member(const boost::json::object& object, std::string_view name,
                                        std::int64_t largest, std::int64_t otherwise) {
  const auto* value = object.if_contains(name);
  if (value == nullptr) return otherwise;
  if (value->is_int64() && value->get_int64() >= 1 && value->get_int64() <= largest)
    return value->get_int64();
  return core::fail(
      core::Errc::kInvalidArgument,
      core::message("number_out_of_range", "\"{}\" must be a whole number from 1 to {}.", name, largest));
}

std::string user_agent(const Request& request) {
  return std::string(request.field(http::field::user_agent).value_or(""));
}

Response secret_response(std::string json, http::status status) {
  auto response = text_response(status, "application/json", std::move(json));
  response.add("Cache-Control", "no-store");
  return response;
}

void write_principal(JsonWriter& json, const core::Principal& principal) {
  json.member("user", principal.login()).member("role", core::to_string(principal.role));
  if (!principal.renamed_to.empty()) json.member("renamed_from", principal.user);
}

Response session_response(const core::Session& session, http::status status) {
  JsonWriter json;
  write_principal(json.begin_object().member("token", session.token), session.principal);
  json.member("expires", rfc3339(session.expires));
  return secret_response(json.end_object().take(), status);
}

}  // namespace kadenza::views::accounts
