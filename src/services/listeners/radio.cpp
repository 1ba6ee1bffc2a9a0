// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/identity.hpp"
#include "core/text.hpp"
#include "listeners.pb.h"
#include "services/listeners/fields.hpp"
#include "services/listeners/stored_listeners.hpp"

namespace kadenza::services::listeners {
namespace {

namespace v1 = kadenza::listeners::v1;
using core::RadioStation;
using core::Result;
using core::Task;

constexpr std::string_view kStations = "radio-stations";
constexpr std::size_t kStationIdLength = 16;

Result<void> check_radio_admin(const core::Principal& who) {
  if (who.role == core::Role::kAdmin) return {};
  return core::fail(
      core::Errc::kForbidden,
      core::message("radio_edit_forbidden", "Only an administrator can change radio stations."));
}

std::unexpected<core::Error> no_such_station() {
  return core::fail(core::Errc::kNotFound,
                    core::message("radio_station_not_found", "There is no radio station with this id."));
}

/// Clients open these, so other schemes (javascript:, file:) are refused. The node never does.
Result<void> check_url(std::string_view what, const std::string& url) {
  KADENZA_TRY_VOID(check_text(what, url, core::kCommentBytesMax));
  const auto host = url.find("://");
  const auto scheme = core::lower_ascii(url.substr(0, host));
  const bool plain = std::ranges::none_of(url, [](unsigned char c) { return c <= ' ' || c == 0x7f; });
  if (plain && host != std::string::npos && host + 3 < url.size() && (scheme == "http" || scheme == "https"))
    return {};
  return core::fail(core::Errc::kInvalidArgument,
                    fmt::format("{} must start with http:// or https:// and contain no spaces.", what));
}

}  // namespace

Task<Result<std::vector<RadioStation>>> StoredListeners::radio_stations(Deadline deadline) {
  KADENZA_CO_TRY(const auto document, co_await documents_.read(std::string(kStations), deadline));
  std::vector<RadioStation> list;
  for (const auto& [id, entry] : document->fields.entries()) {
    if (const auto saved = parsed<v1::RadioStation>(*document, id))
      list.push_back({id, saved->name(), saved->stream_url(), saved->homepage_url()});
  }
  if (list.empty() && !document.complete) co_return unproven();
  std::ranges::stable_sort(list, {}, [](const RadioStation& one) { return core::normalise(one.name); });
  co_return list;
}

Task<Result<RadioStation>> StoredListeners::save_radio_station(Principal who, RadioStation station,
                                                               Deadline deadline) {
  KADENZA_CO_TRY_VOID(check_radio_admin(who));
  KADENZA_CO_TRY_VOID(check_name(station.name));
  KADENZA_CO_TRY_VOID(check_url("The stream URL", station.stream_url));
  if (!station.homepage_url.empty())
    KADENZA_CO_TRY_VOID(check_url("The home page URL", station.homepage_url));
  const bool is_new = station.id.empty();
  if (is_new) station.id = random_id().text().substr(0, kStationIdLength);
  Store::Change change = [&](Document& document, const NextStamp& next) -> Result<void> {
    if (!is_new && document.fields.find(station.id) == nullptr) return no_such_station();
    if (is_new && count_fields(document) >= core::kRadioStationsMax)
      return over_limit(core::kRadioStationsMax, "radio stations");
    auto saved = parsed<v1::RadioStation>(document, station.id).value_or(v1::RadioStation());
    saved.set_name(station.name);
    saved.set_stream_url(station.stream_url);
    saved.set_homepage_url(station.homepage_url);
    document.fields.put(station.id, saved.SerializeAsString(), next());
    return {};
  };
  KADENZA_CO_TRY_VOID(
      co_await documents_.edit(std::string(kStations), std::move(change), deadline, who.receipt));
  co_return station;
}

Task<Result<void>> StoredListeners::remove_radio_station(Principal who, std::string id, Deadline deadline) {
  KADENZA_CO_TRY_VOID(check_radio_admin(who));
  Store::Change change = [&](Document& document, const NextStamp& next) -> Result<void> {
    if (document.fields.find(id) == nullptr) return no_such_station();
    remove_field(document, id, next);
    return {};
  };
  KADENZA_CO_TRY_VOID(
      co_await documents_.edit(std::string(kStations), std::move(change), deadline, who.receipt));
  co_return Result<void>();
}

}  // namespace kadenza::services::listeners
