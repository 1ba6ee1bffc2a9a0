// SPDX-License-Identifier: AGPL-3.0-or-later
// The API's operations.
#include "views/listening/routes.hpp"

#include "views/accounts/account_routes.hpp"
#include "views/corrections.hpp"
#include "views/directories.hpp"
#include "views/domain.hpp"
#include "views/fetched_metadata.hpp"
#include "views/handlers.hpp"
#include "views/ingest/routes.hpp"
#include "views/problem.hpp"
#include "views/router.hpp"
#include "views/safety.hpp"
#include "views/shown_music.hpp"
#include "views/transcoding.hpp"
#include "views/trash.hpp"

namespace kadenza::views {
namespace {

/// For handlers whose result can be large: only a few run at once.
template <Handler handler>
core::Task<Response> as_query(Environment& environment, Request& request) {
  const auto slot = co_await environment.budgets.queries.acquire(request.deadline - environment.clock.now());
  if (!slot) co_return problem(overloaded());
  co_return co_await handler(environment, request);
}

std::vector<Route> library_routes() {
  using enum Access;
  using http::verb;
  return {
      {verb::get, "/healthz", kOpen, get_health, {}},
      {verb::get, "/readyz", kOpen, get_readiness, {}},
      {verb::get, "/metrics", kLogInUnlessLocal, get_metrics, {}},
      {verb::get, "/ca.pem", kOpen, get_web_authority, {}},

      {verb::post, "/api/v1/session", kOpen, post_session, {}},
      {verb::get, "/api/v1/session", kLogIn, get_session, {}},
      {verb::delete_, "/api/v1/session", kLogIn, delete_session, {}},
      {verb::post, "/api/v1/session/code", kLogIn, post_session_code, {}},

      {verb::get,
       "/api/v1/songs",
       kLogIn,
       as_query<get_songs>,
       {"order", "seed", "genre", "artist", "from", "to", "limit", "cursor", "start", "grouped", "shown"}},
      {verb::post,
       "/api/v1/songs",
       kUploader,
       post_song,
       {"title", "artist", "album", "album_artist", "track", "disc", "year", "genre", "path", "guess", "tag",
        "encoding", "update", "restore", "replace"}},
      {verb::get, "/api/v1/audio/{hash}", kUploader, get_uploaded, {"title", "artist", "album"}},
      {verb::get, "/api/v1/songs/{id}", kLogIn, get_song, {}},
      {verb::get,
       "/api/v1/songs/{id}/audio",
       kLogIn,
       get_audio,
       {"access_token", "download", "v", "at_ms", "at_byte"}},
      {verb::get, "/api/v1/songs/{id}/cover", kLogIn, get_cover, {"access_token", "size", "v"}},
      {verb::get, "/api/v1/songs/{id}/waveform", kLogIn, get_waveform, {}},

      {verb::get,
       "/api/v1/search",
       kLogIn,
       as_query<get_search>,
       {"q", "limit", "songs", "albums", "artists", "cursor", "grouped", "shown", "in"}},
      {verb::get,
       "/api/v1/albums",
       kLogIn,
       as_query<get_albums>,
       {"order", "seed", "genre", "added_by", "from", "to", "limit", "cursor", "start", "grouped", "shown"}},
      {verb::get, "/api/v1/albums/{id}", kLogIn, as_query<get_album>, {"grouped"}},
      {verb::get,
       "/api/v1/artists",
       kLogIn,
       as_query<get_artists>,
       {"limit", "cursor", "start", "grouped", "album_artists", "shown"}},
      {verb::get, "/api/v1/artists/{id}", kLogIn, as_query<get_artist>, {"grouped", "shown"}},
      {verb::get, "/api/v1/artists/{id}/picture", kLogIn, get_artist_picture, {"access_token", "size", "v"}},
      {verb::get, "/api/v1/playlists/{id}/cover", kLogIn, get_playlist_cover, {"access_token", "size", "v"}},
      {verb::get, "/api/v1/genres", kLogIn, as_query<get_genres>, {"limit", "cursor", "shown"}},
      {verb::get, "/api/v1/genres/{name}", kLogIn, as_query<get_genre>, {"shown"}},
      {verb::get, "/api/v1/totals", kLogIn, get_totals, {"shown"}},

      {verb::get, "/api/v1/songs/{id}/holders", kLogIn, get_holders, {}},
      {verb::get, "/api/v1/songs/{id}/sources", kLogIn, get_sources, {}},
      {verb::get, "/api/v1/network", kLogIn, as_query<get_network>, {}},
      {verb::get, "/api/v1/network/lookup/{key}", kLogIn, get_lookup, {}},
      {verb::get, "/api/v1/health", kAdmin, get_library_health, {}},
      {verb::get, "/api/v1/folders", kAdmin, get_folders, {}},
      {verb::post, "/api/v1/folders/scan", kAdmin, post_folder_scan, {}},
  };
}

}  // namespace

std::span<const Route> routes() {
  static const std::vector<Route> table = [] {
    std::vector<Route> all;
    const auto add = [&all](const std::vector<Route>& some) {
      all.insert(all.end(), some.begin(), some.end());
    };
    add(library_routes());
    add(directory_routes());
    add(correction_routes());
    add(fetched_metadata_routes());
    add(trash_routes());
    add(safety_routes());
    add(shown_music_routes());
    add(listening::annotation_routes());
    add(listening::backup_routes());
    add(listening::import_routes());
    add(listening::people_routes());
    add(listening::recommendation_routes());
    add(listening::playback_routes());
    add(listening::playlist_routes());
    add(listening::radio_routes());
    add(listening::scrobbling_routes());
    add(listening::listening_session_routes());
    add(listening::share_routes());
    add(ingest_routes());
    add(transcoding_routes());
    add(user_routes());
    add(invitation_routes());
    add(domain_routes());
    return all;
  }();
  return table;
}

}  // namespace kadenza::views
