// SPDX-License-Identifier: AGPL-3.0-or-later
#include <array>
#include <utility>

#include "views/listening/handler.hpp"
#include "views/listening/routes.hpp"

namespace kadenza::views::listening {
namespace {

void write_station(JsonWriter& json, const core::RadioStation& station) {
  json.begin_object().member("id", station.id).member("name", station.name);
  json.member("stream_url", station.stream_url).member("homepage_url", station.homepage_url).end_object();
}

Reply get_stations(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto stations, co_await environment.listeners->radio_stations(request.deadline));
  JsonWriter json;
  json.begin_object().key("items").begin_array();
  for (const auto& station : stations) write_station(json, station);
  co_return json_response(json.end_array().end_object().take());
}

/// Creates one if the path has no id.
Reply save_station(Environment& environment, Request& request) {
  static constexpr std::array<std::string_view, 3> kMembers{"name", "stream_url", "homepage_url"};
  KADENZA_CO_TRY(const auto body, co_await read_members(environment, request, kMembers));
  JsonInput input;
  core::RadioStation station;
  station.id = request.argument;
  station.name = input.text(body.object, "name").value_or("");
  station.stream_url = input.text(body.object, "stream_url").value_or("");
  station.homepage_url = input.text(body.object, "homepage_url").value_or("");
  KADENZA_CO_TRY_VOID(input.result());
  KADENZA_CO_TRY(const auto saved, co_await environment.listeners->save_radio_station(
                                       caller(request), std::move(station), request.deadline));
  JsonWriter json;
  write_station(json, saved);
  co_return json_response(json.take(), request.argument.empty() ? http::status::created : http::status::ok);
}

Reply delete_station(Environment& environment, Request& request) {
  std::string id(request.argument);
  KADENZA_CO_TRY_VOID(
      co_await environment.listeners->remove_radio_station(caller(request), std::move(id), request.deadline));
  co_return no_content();
}

}  // namespace

std::vector<Route> radio_routes() {
  using enum Access;
  using http::verb;
  return {
      {verb::get, "/api/v1/radio-stations", kLogIn, handle<get_stations>, {}},
      {verb::post, "/api/v1/radio-stations", kAdmin, handle<save_station>, {}},
      {verb::put, "/api/v1/radio-stations/{id}", kAdmin, handle<save_station>, {}},
      {verb::delete_, "/api/v1/radio-stations/{id}", kAdmin, handle<delete_station>, {}},
  };
}

}  // namespace kadenza::views::listening
