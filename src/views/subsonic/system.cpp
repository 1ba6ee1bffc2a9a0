// SPDX-License-Identifier: AGPL-3.0-or-later
// The server, its extensions, and the user's own account.
#include <string>
#include <string_view>

#include "views/folder_source.hpp"
#include "views/handlers.hpp"
#include "views/subsonic/endpoints.hpp"
#include "views/subsonic/music_folders.hpp"

namespace kadenza::views::subsonic {
namespace {

using namespace std::string_view_literals;

/// A PNG of one grey pixel.
constexpr std::string_view kAvatar =
    "\x89\x50\x4E\x47\x0D\x0A\x1A\x0A\x00\x00\x00\x0D\x49\x48\x44\x52\x00\x00\x00\x01\x00\x00\x00"
    "\x01\x08\x00\x00\x00\x00\x3A\x7E\x9B\x55\x00\x00\x00\x0A\x49\x44\x41\x54\x78\x9C\x63\x98\x09"
    "\x00\x00\x9B\x00\x9A\xAD\x2E\x48\xB4\x00\x00\x00\x00\x49\x45\x4E\x44\xAE\x42\x60\x82"sv;

Outcome ping(Call& /*call*/) {
  co_return core::Result<void>();
}

Outcome get_license(Call& call) {
  call.out.object("license").set("valid", true);
  co_return core::Result<void>();
}

Outcome get_extensions(Call& call) {
  const auto add = [&call](std::string_view name) {
    call.out.item().set("name", name).list("versions").value(1).end().end();
  };
  call.out.list("openSubsonicExtensions");
  for (const auto* name : {"apiKeyAuthentication", "formPost", "indexBasedQueue", "playbackReport",
                           "songLyrics", "sonicSimilarity", "topSongsByArtistId"})
    add(name);
  if (call.environment.transcoder != nullptr) {
    add("transcodeOffset");
    add("transcoding");
  }
  co_return core::Result<void>();
}

Outcome token_info(Call& call) {
  call.out.object("tokenInfo").set("username", call.who().login());
  co_return core::Result<void>();
}

Outcome get_user(Call& call) {
  if (call.names_another_user())
    co_return core::fail(core::Errc::kForbidden, "An app password can only read its own account.");
  // Apps call this to sign in, which must not wait for other nodes.
  const auto soon = call.environment.clock.now() + std::chrono::seconds(1);
  const auto sharing = co_await call.listeners().share_policy(soon);
  const auto folders = co_await music_folders(call, soon);
  call.out.object("user").set("username", call.who().login());
  for (const auto* granted :
       {"scrobblingEnabled", "streamRole", "downloadRole", "playlistRole", "commentRole", "jukeboxRole"})
    call.out.set(granted, true);
  call.out.set("shareRole", !sharing || sharing->enabled);
  for (const auto* denied :
       {"adminRole", "settingsRole", "coverArtRole", "podcastRole", "videoConversionRole"})
    call.out.set(denied, false);
  call.out.set("uploadRole", call.who().role >= core::Role::kUploader).list("folder");
  for (const auto& folder : folders) call.out.value(static_cast<int>(folder.number));
  co_return core::Result<void>();
}

Outcome get_avatar(Call& call) {
  call.binary = text_response(http::status::ok, "image/png", std::string(kAvatar));
  call.binary->add("Cache-Control", "private, max-age=86400");
  co_return core::Result<void>();
}

Outcome get_scan_status(Call& call) {
  KADENZA_CO_TRY(const auto totals, co_await call.library().totals(call.deadline()));
  bool scanning = false;
  if (call.environment.folders != nullptr) scanning = co_await call.environment.folders->is_scanning();
  call.out.object("scanStatus").set("scanning", scanning).set("count", totals.songs);
  co_return core::Result<void>();
}

/// An app password has at most the uploader's role. Apps call this on refresh, so listeners get no error.
Outcome start_scan(Call& call) {
  if (call.environment.folders != nullptr && call.who().role >= core::Role::kUploader)
    co_await call.environment.folders->start_scan();
  co_return co_await get_scan_status(call);
}

/// Not part of Subsonic: GET /api/v1/network for `kadenza proxy`, which may have only an app's credentials.
Outcome get_kadenza_network(Call& call) {
  call.binary = co_await get_network(call.environment, call.request);
  co_return core::Result<void>();
}

}  // namespace

std::vector<Endpoint> system_endpoints() {
  using enum Endpoint::Kind;
  return {{"/rest/ping", kRead, ping},
          {"/rest/getLicense", kRead, get_license},
          {"/rest/getOpenSubsonicExtensions", kPublic, get_extensions},
          {"/rest/tokenInfo", kRead, token_info},
          {"/rest/getUser", kRead, get_user},
          {"/rest/getAvatar", kMedia, get_avatar},
          {"/rest/getKadenzaNetwork", kRead, get_kadenza_network},
          {"/rest/getScanStatus", kRead, get_scan_status},
          {"/rest/startScan", kRead, start_scan}};
}

}  // namespace kadenza::views::subsonic
