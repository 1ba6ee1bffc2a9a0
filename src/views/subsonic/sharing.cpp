// SPDX-License-Identifier: AGPL-3.0-or-later
// Share links, and the radio stations that all users share.
#include <chrono>
#include <string>
#include <utility>

#include "core/links.hpp"
#include "core/users.hpp"
#include "views/batches.hpp"
#include "views/link_base.hpp"
#include "views/subsonic/endpoints.hpp"
#include "views/subsonic/entities.hpp"
#include "views/subsonic/ids.hpp"

namespace kadenza::views::subsonic {
namespace {

/// Limits of one response. Links beyond them are listed with their first songs or with none.
constexpr std::size_t kShareEntriesMax = 2 * core::kPlaylistSongsMax;
constexpr std::size_t kShareSongsReadMax = 10 * core::kPlaylistSongsMax;
constexpr std::size_t kEntriesReservedPerShare = 10;
static_assert(kShareEntriesMax >= core::kPlaylistSongsMax + kEntriesReservedPerShare * core::kSharesMax);

Outcome write_shares(Call& call, std::vector<core::Share> shares) {
  call.out.object("shares").list("share");
  std::size_t songs_read = 0;
  std::size_t spare = kShareEntriesMax - std::min(kShareEntriesMax, kEntriesReservedPerShare * shares.size());
  for (const auto& share : shares) {
    core::Result<core::OpenedShare> content = core::OpenedShare();
    if (songs_read < kShareSongsReadMax)
      content = co_await call.listeners().share_content(call.who(), share, call.deadline());
    if (content) {
      auto& songs = content->songs;
      songs_read += songs.size();
      songs.resize(std::min(songs.size(), spare + kEntriesReservedPerShare));
      spare = spare + kEntriesReservedPerShare - songs.size();
    }
    call.out.item()
        .set("id", share.id)
        .set("url", core::share_link(link_base(call.environment, call.request), share.token));
    call.out.set("description", share.description).set("username", share.owner);
    call.out.set("created", share.created).set("visitCount", share.visits);
    if (share.expires) call.out.set("expires", *share.expires);
    if (share.last_visited) call.out.set("lastVisited", *share.last_visited);
    // A link whose content cannot be read is still listed, so that it can be deleted.
    if (content) co_await write_songs(call, "entry", content->songs);
    call.out.end();
  }
  co_return core::Result<void>();
}

core::Result<core::ShareEdit> share_settings(const Call& call) {
  core::ShareEdit settings;
  if (const auto description = call.request.parameter("description")) settings.description = *description;
  if (call.text("expires")) {
    KADENZA_TRY(const auto time, call.integer("expires", std::nullopt, kMillisecondsMax));
    settings.expires = time == 0 ? core::WallTime::max() : core::WallTime(std::chrono::milliseconds(time));
  } else if (call.client() == "DSub") {
    settings.expires = core::WallTime::max();  // it omits the parameter for "never"
  }
  return settings;
}

Outcome get_shares(Call& call) {
  KADENZA_CO_TRY(auto shares, co_await call.listeners().shares(call.who(), call.deadline()));
  co_return co_await write_shares(call, std::move(shares));
}

Outcome create_share(Call& call) {
  KADENZA_CO_TRY(auto items, item_ids(call, "id", core::ItemKind::kSong));
  if (items.empty()) co_return std::unexpected(missing_parameter("id"));
  KADENZA_CO_TRY(auto settings, share_settings(call));
  KADENZA_CO_TRY_VOID(co_await drop_missing(call.environment, items, call.deadline()));
  std::vector<core::Share> created(1);
  KADENZA_CO_TRY(created[0], co_await call.listeners().create_share(call.who(), std::move(items),
                                                                    std::move(settings), call.deadline()));
  auto own = co_await call.listeners().annotations(call.who(), call.deadline());
  KADENZA_CO_TRY_VOID(co_await call.annotate(std::move(own)));
  co_return co_await write_shares(call, std::move(created));
}

Outcome update_share(Call& call) {
  KADENZA_CO_TRY(const auto given, call.required("id"));
  KADENZA_CO_TRY(auto settings, share_settings(call));
  std::string id(given);
  KADENZA_CO_TRY_VOID(
      co_await call.listeners().edit_share(call.who(), std::move(id), std::move(settings), call.deadline()));
  co_return core::Result<void>();
}

Outcome delete_share(Call& call) {
  KADENZA_CO_TRY(const auto given, call.required("id"));
  std::string id(given);
  co_return co_await call.listeners().remove_share(call.who(), std::move(id), call.deadline());
}

Outcome get_stations(Call& call) {
  KADENZA_CO_TRY(const auto stations, co_await call.listeners().radio_stations(call.deadline()));
  call.out.object("internetRadioStations").list("internetRadioStation");
  for (const auto& station : stations) {
    call.out.item().set("id", station.id).set("name", station.name).set("streamUrl", station.stream_url);
    call.out.set_if_known("homePageUrl", station.homepage_url).end();
  }
  co_return core::Result<void>();
}

/// The caller with the account's own role. Radio stations give no access to anything, so an administrator's
/// app password may edit them.
core::Result<core::Principal> station_editor(const Call& call) {
  KADENZA_TRY(const auto user, call.environment.users->find(call.who().key()));
  if (user.role != core::Role::kAdmin)
    return core::fail(
        core::Errc::kForbidden,
        core::message("radio_edit_forbidden", "Only an administrator can change radio stations."));
  core::Principal editor = call.who();
  editor.role = user.role;
  return editor;
}

template <bool exists>
Outcome save_station(Call& call) {
  KADENZA_CO_TRY(auto editor, station_editor(call));
  core::RadioStation station;
  if (exists) {
    KADENZA_CO_TRY(station.id, call.required("id"));
  }
  KADENZA_CO_TRY(station.name, call.required("name"));
  KADENZA_CO_TRY(station.stream_url, call.required("streamUrl"));
  station.homepage_url = call.text("homepageUrl").value_or("");
  KADENZA_CO_TRY_VOID(
      co_await call.listeners().save_radio_station(std::move(editor), std::move(station), call.deadline()));
  co_return core::Result<void>();
}

Outcome delete_station(Call& call) {
  KADENZA_CO_TRY(auto editor, station_editor(call));
  KADENZA_CO_TRY(const auto given, call.required("id"));
  std::string id(given);
  co_return co_await call.listeners().remove_radio_station(std::move(editor), std::move(id), call.deadline());
}

}  // namespace

std::vector<Endpoint> sharing_endpoints() {
  using enum Endpoint::Kind;
  return {{"/rest/getShares", kList, get_shares},
          {"/rest/createShare", kWrite, create_share},
          {"/rest/updateShare", kWrite, update_share},
          {"/rest/deleteShare", kWrite, delete_share},
          {"/rest/getInternetRadioStations", kRead, get_stations},
          {"/rest/createInternetRadioStation", kWrite, save_station<false>},
          {"/rest/updateInternetRadioStation", kWrite, save_station<true>},
          {"/rest/deleteInternetRadioStation", kWrite, delete_station}};
}

}  // namespace kadenza::views::subsonic
