// SPDX-License-Identifier: AGPL-3.0-or-later
// Connections to ListenBrainz and Last.fm, and their settings.
#include "core/scrobbling.hpp"

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "views/listening/handler.hpp"
#include "views/listening/routes.hpp"
#include "views/message_writer.hpp"

namespace kadenza::views::listening {
namespace {

core::Result<core::Scrobbling*> scrobbling_of(const Environment& environment) {
  if (environment.scrobbling != nullptr) return environment.scrobbling;
  return core::fail(core::Errc::kNotFound, "There is nothing at this URL.");
}

core::Result<core::ScrobbleService> service_argument(const Request& request) {
  for (const auto service : core::kScrobbleServices) {
    if (core::to_string(service) == request.argument) return service;
  }
  return core::fail(core::Errc::kNotFound,
                    core::message("scrobble_service_unknown", "The service must be listenbrainz or lastfm."));
}

void write_service(JsonWriter& json, core::ScrobbleService service, const std::string& url) {
  json.member("service", core::to_string(service))
      .member("name", core::display_name(service))
      .member("url", url);
}

JsonWriter& write_scrobble_status(JsonWriter& json, const core::ScrobbleStatus& status) {
  static constexpr std::array kStates{"unavailable", "disconnected", "connected", "needs_reconnect"};
  write_service(json.begin_object(), status.service, status.url);
  json.member("state", kStates[static_cast<std::size_t>(status.state)]).member("user", status.remote_user);
  json.member("waiting", status.waiting).member("discarded", status.discarded);
  json.member("set_aside", status.set_aside).key("failures").begin_array();
  for (const auto& failure : status.failures) write_message(json.begin_object(), failure).end_object();
  json.end_array();
  write_time(json, "last_sent", status.last_sent);
  write_time(json, "retry_at", status.retry_at);
  json.key("problem");
  if (status.problem) {
    write_message(json.begin_object(), *status.problem).end_object();
  } else {
    json.null();
  }
  return json.end_object();
}

JsonWriter& write_scrobble_settings(JsonWriter& json, const core::ScrobbleSettings& settings) {
  write_service(json.begin_object(), settings.service, settings.url);
  if (settings.service == core::ScrobbleService::kListenBrainz) json.member("contact", settings.contact);
  if (settings.service == core::ScrobbleService::kLastFm)
    json.member("approval_url", settings.approval_url).member("has_api_key", settings.has_api_key);
  return json.end_object();
}

Reply get_scrobbling(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto* scrobbling, scrobbling_of(environment));
  JsonWriter json;
  json.begin_object().key("items").begin_array();
  for (const auto service : core::kScrobbleServices)
    write_scrobble_status(json, scrobbling->status(caller(request), service));
  co_return json_response(json.end_array().end_object().take());
}

Reply post_scrobble_approval(Environment& environment, Request& request) {
  KADENZA_CO_TRY(auto* scrobbling, scrobbling_of(environment));
  KADENZA_CO_TRY(const auto service, service_argument(request));
  KADENZA_CO_TRY(const auto approval, co_await scrobbling->begin_approval(caller(request), service));
  JsonWriter json;
  json.begin_object().member("url", approval.url).member("token", approval.token);
  co_return json_response(json.end_object().take());
}

Reply put_scrobble_connection(Environment& environment, Request& request) {
  static constexpr std::array<std::string_view, 2> kMembers{"token", "url"};
  KADENZA_CO_TRY(auto* scrobbling, scrobbling_of(environment));
  KADENZA_CO_TRY(const auto service, service_argument(request));
  KADENZA_CO_TRY(auto body, co_await read_members(environment, request, kMembers));
  JsonInput input;
  auto token = input.text(body.object, "token").value_or("");
  auto url = input.text(body.object, "url").value_or("");
  body = JsonBody();  // frees the memory budget while the service answers
  KADENZA_CO_TRY_VOID(input.result());
  KADENZA_CO_TRY_VOID(
      co_await scrobbling->connect(caller(request), service, std::move(token), std::move(url)));
  JsonWriter json;
  co_return json_response(write_scrobble_status(json, scrobbling->status(caller(request), service)).take());
}

Reply delete_scrobble_connection(Environment& environment, Request& request) {
  KADENZA_CO_TRY(auto* scrobbling, scrobbling_of(environment));
  KADENZA_CO_TRY(const auto service, service_argument(request));
  KADENZA_CO_TRY_VOID(co_await scrobbling->disconnect(caller(request), service));
  co_return no_content();
}

Reply get_scrobble_settings(Environment& environment, Request&) {
  KADENZA_CO_TRY(const auto* scrobbling, scrobbling_of(environment));
  JsonWriter json;
  json.begin_object().key("items").begin_array();
  for (const auto service : core::kScrobbleServices) {
    KADENZA_CO_TRY(const auto settings, scrobbling->settings(service));
    write_scrobble_settings(json, settings);
  }
  co_return json_response(json.end_array().end_object().take());
}

Reply patch_scrobble_settings(Environment& environment, Request& request) {
  static constexpr std::array<std::string_view, 5> kMembers{"url", "approval_url", "api_key", "api_secret",
                                                            "contact"};
  KADENZA_CO_TRY(auto* scrobbling, scrobbling_of(environment));
  KADENZA_CO_TRY(const auto service, service_argument(request));
  KADENZA_CO_TRY(const auto body, co_await read_members(environment, request, kMembers));
  JsonInput input;
  core::ScrobbleSettingsChange change{input.text(body.object, "url"), input.text(body.object, "approval_url"),
                                      input.text(body.object, "api_key"),
                                      input.text(body.object, "api_secret"),
                                      input.text(body.object, "contact")};
  KADENZA_CO_TRY_VOID(input.result());
  KADENZA_CO_TRY_VOID(co_await scrobbling->configure(caller(request), service, std::move(change)));
  KADENZA_CO_TRY(const auto settings, scrobbling->settings(service));
  JsonWriter json;
  co_return json_response(write_scrobble_settings(json, settings).take());
}

}  // namespace

std::vector<Route> scrobbling_routes() {
  using enum Access;
  using http::verb;
  return {
      {verb::get, "/api/v1/scrobbling", kLogIn, handle<get_scrobbling>, {}},
      {verb::put, "/api/v1/scrobbling/{service}", kLogIn, handle<put_scrobble_connection>, {}},
      {verb::delete_, "/api/v1/scrobbling/{service}", kLogIn, handle<delete_scrobble_connection>, {}},
      {verb::post, "/api/v1/scrobbling/{service}/approval", kLogIn, handle<post_scrobble_approval>, {}},
      {verb::get, "/api/v1/scrobbling-services", kAdmin, handle<get_scrobble_settings>, {}},
      {verb::patch, "/api/v1/scrobbling-services/{service}", kAdmin, handle<patch_scrobble_settings>, {}},
  };
}

}  // namespace kadenza::views::listening
