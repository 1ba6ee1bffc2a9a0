// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/fetched_metadata.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "views/corrections.hpp"
#include "views/handlers.hpp"
#include "views/listening/handler.hpp"

namespace kadenza::views {
namespace {

std::string metadata_language(const Request& request) {
  const auto given =
      request.parameter("lang").value_or(request.field(http::field::accept_language).value_or(""));
  return first_language(given, core::kMetadataLanguages);
}

core::MetadataRequest metadata_request(const Request& request, bool wait) {
  using Client = core::MetadataRequest::Client;
  return {.who = listening::caller(request),
          .client = request.target.segments.front() == "rest" ? Client::kApp : Client::kPlayer,
          .wait = wait,
          .language = metadata_language(request),
          .deadline = request.deadline};
}

JsonWriter& write_metadata_state(JsonWriter& json, core::MetadataState state) {
  static constexpr std::array kNames{"off",   "none",         "pending", "unavailable",
                                     "found", "instrumental", "hidden",  "removed"};
  return json.member("state", kNames.at(static_cast<std::size_t>(state)));
}

JsonWriter& write_credit(JsonWriter& json, const std::optional<core::Credit>& credit) {
  if (!credit) return json.key("source").null();
  json.key("source").begin_object().member("name", credit->name).member("url", credit->url);
  return json.member("licence", credit->licence).member("author", credit->author).end_object();
}

listening::Reply get_fetched_lyrics(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto id, id_argument<core::SongId>(request, "song"));
  KADENZA_CO_TRY(const auto lyrics, co_await fetched_lyrics(environment, request, id));
  JsonWriter json;
  write_lyrics(write_metadata_state(json.begin_object(), lyrics.state), lyrics.text);
  co_return json_response(write_credit(json, lyrics.credit).end_object().take());
}

listening::Reply get_fetched_artist(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto id, id_argument<core::ArtistId>(request, "artist"));
  KADENZA_CO_TRY(const auto artist, co_await fetched_artist(environment, request, id, true));
  JsonWriter json;
  write_metadata_state(json.begin_object(), artist.state).member("musicbrainz_id", artist.musicbrainz_id);
  json.key("biography");
  if (const auto& biography = artist.biography) {
    json.begin_object().member("text", biography->text).member("language", biography->language);
    write_credit(json, biography->credit).end_object();
  } else {
    json.null();
  }
  json.key("picture");
  if (const auto& picture = artist.picture) {
    write_credit(json.begin_object().member("hash", picture->hash.text()), picture->credit).end_object();
  } else {
    json.null();
  }
  co_return json_response(json.end_object().take());
}

/// PUT sets the flag, and DELETE clears it.
template <class Id, auto set>
listening::Reply change_metadata_flag(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const core::MetadataSubject subject, id_argument<Id>(request, "song or artist"));
  if (!is_metadata_on(environment))
    co_return core::fail(core::Errc::kNotFound, "No node fetches lyrics or artist details.");
  const bool is_set = request.method == http::verb::put;
  KADENZA_CO_TRY_VOID(
      co_await (environment.metadata->*set)(subject, listening::caller(request), is_set, request.deadline));
  co_return listening::no_content();
}

}  // namespace

bool is_metadata_on(const Environment& environment) {
  return environment.metadata != nullptr && environment.metadata->is_on();
}

core::Task<core::Result<core::FetchedLyrics>> fetched_lyrics(Environment& environment, const Request& request,
                                                             core::SongId id) {
  if (environment.metadata == nullptr) co_return core::FetchedLyrics();
  co_return co_await environment.metadata->lyrics(id, metadata_request(request, true));
}

core::Task<core::Result<core::FetchedArtist>> fetched_artist(Environment& environment, const Request& request,
                                                             core::ArtistId id, bool wait) {
  if (environment.metadata == nullptr) co_return core::FetchedArtist();
  co_return co_await environment.metadata->artist(id, metadata_request(request, wait));
}

std::vector<Route> fetched_metadata_routes() {
  using enum Access;
  using core::FetchedMetadata;
  using http::verb;
  using listening::handle;
  constexpr auto kHideLyrics = handle<change_metadata_flag<core::SongId, &FetchedMetadata::set_hidden>>;
  constexpr auto kRemoveLyrics = handle<change_metadata_flag<core::SongId, &FetchedMetadata::set_removed>>;
  constexpr auto kHideArtist = handle<change_metadata_flag<core::ArtistId, &FetchedMetadata::set_hidden>>;
  constexpr auto kRemoveArtist = handle<change_metadata_flag<core::ArtistId, &FetchedMetadata::set_removed>>;
  return {
      {verb::get, "/api/v1/songs/{id}/fetched-lyrics", kLogIn, handle<get_fetched_lyrics>, {}},
      {verb::put, "/api/v1/songs/{id}/fetched-lyrics/hidden", kLogIn, kHideLyrics, {}},
      {verb::delete_, "/api/v1/songs/{id}/fetched-lyrics/hidden", kLogIn, kHideLyrics, {}},
      {verb::put, "/api/v1/songs/{id}/fetched-lyrics/removed", kAdmin, kRemoveLyrics, {}},
      {verb::delete_, "/api/v1/songs/{id}/fetched-lyrics/removed", kAdmin, kRemoveLyrics, {}},
      {verb::get, "/api/v1/artists/{id}/fetched-info", kLogIn, handle<get_fetched_artist>, {"lang"}},
      {verb::put, "/api/v1/artists/{id}/fetched-info/hidden", kLogIn, kHideArtist, {}},
      {verb::delete_, "/api/v1/artists/{id}/fetched-info/hidden", kLogIn, kHideArtist, {}},
      {verb::put, "/api/v1/artists/{id}/fetched-info/removed", kAdmin, kRemoveArtist, {}},
      {verb::delete_, "/api/v1/artists/{id}/fetched-info/removed", kAdmin, kRemoveArtist, {}},
      {verb::get,
       "/api/v1/artists/{id}/fetched-picture",
       kLogIn,
       get_fetched_picture,
       {"access_token", "size", "v"}},
  };
}

}  // namespace kadenza::views
