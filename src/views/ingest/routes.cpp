// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/ingest/routes.hpp"

#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "views/handlers.hpp"
#include "views/ingest/facts_json.hpp"
#include "views/json.hpp"
#include "views/problem.hpp"

namespace kadenza::views {
namespace {

constexpr std::size_t kCheckedSongsMax = 1000;

core::Task<core::Result<std::string>> receive_image(Environment& environment, Request& request) {
  KADENZA_CO_TRY(auto* const media, media_reader(environment));
  KADENZA_CO_TRY_VOID(request.body.limit(environment.options.limits.upload_bytes));
  request.body.allow_any_rate();
  KADENZA_CO_TRY(const auto image, co_await media->receive_image(request.principal->key()));
  std::vector<std::uint8_t> piece(std::size_t{256} * 1024);
  for (;;) {
    KADENZA_CO_TRY(const auto got, co_await request.body.read(piece));
    if (got == 0) co_return image->finish();
    KADENZA_CO_TRY_VOID(co_await image->write(std::span(piece).first(got)));
  }
}

core::Task<Response> post_image(Environment& environment, Request& request) {
  const auto slot = environment.uploads.take(request.principal->key());
  if (!slot) co_return problem(overloaded());
  const auto id = co_await receive_image(environment, request);
  if (!id) co_return problem(id.error());
  JsonWriter json;
  co_return json_response(json.begin_object().member("image", *id).end_object().take(),
                          http::status::created);
}

core::Task<Response> delete_image(Environment& environment, Request& request) {
  const auto media = media_reader(environment);
  if (!media) co_return problem(media.error());
  (*media)->release_image(std::string(request.argument), request.principal->key());
  co_return empty_response(http::status::no_content);
}

core::Result<core::LookupRequest> songs_to_check(const boost::json::object& body) {
  const auto ids = core::json_items(body, "songs");
  if (ids.size() > kCheckedSongsMax)
    return core::fail(core::Errc::kTooLarge,
                      fmt::format("Check at most {} songs in one request.", kCheckedSongsMax));
  core::LookupRequest lookup;
  for (const auto& value : ids) {
    const auto id = value.is_string() ? core::SongId::parse(value.get_string()) : std::nullopt;
    if (!id) return core::fail(core::Errc::kInvalidArgument, "\"songs\" must be a list of song ids.");
    lookup.songs.push_back(*id);
  }
  return lookup;
}

/// A song whose file is on this node is not lost. Only for the others are the replicas asked.
core::Task<core::Result<std::string>> check_songs(Environment& environment, Request& request) {
  KADENZA_CO_TRY(auto* const media, media_reader(environment));
  KADENZA_CO_TRY(const auto body, co_await read_json(request.body, environment.options.limits.json_bytes));
  KADENZA_CO_TRY(auto lookup, songs_to_check(body));
  KADENZA_CO_TRY(const auto found, co_await environment.library.lookup(std::move(lookup), request.deadline));
  std::vector<core::Digest> files;
  files.reserve(found.songs.size());
  for (const auto& song : found.songs) files.push_back(song ? song->audio : core::Digest{});
  const auto here = co_await media->stores(files);

  JsonWriter json;
  json.begin_object().key("songs").begin_array();
  for (std::size_t i = 0; i < files.size(); ++i) {
    const auto& song = found.songs[i];
    bool stored = song && here[i];
    if (song && !stored) {
      core::TagOverrides none;
      const auto elsewhere =
          co_await environment.library.find_uploaded(files[i], std::move(none), request.deadline);
      stored = elsewhere.has_value();
    }
    if (stored && core::json_flag(body, "full")) {
      write(json, *song);
    } else {
      json.value(stored);
    }
  }
  co_return json.end_array().end_object().take();
}

core::Task<Response> post_check(Environment& environment, Request& request) {
  const auto slot = co_await environment.budgets.queries.acquire(request.deadline - environment.clock.now());
  if (!slot) co_return problem(overloaded());
  auto answer = co_await check_songs(environment, request);
  co_return answer ? json_response(std::move(*answer)) : problem(answer.error());
}

}  // namespace

core::Result<rules::ingest::MediaReader*> media_reader(const Environment& environment) {
  if (environment.ingest == nullptr)
    return core::fail(core::Errc::kNotFound, "This server does not read folders.");
  return environment.ingest;
}

bool is_fault_of_file(const core::Error& error) {
  using core::Errc;
  return error.code == Errc::kUnsupportedMedia || error.code == Errc::kDamagedMedia ||
         error.code == Errc::kTooLarge;
}

std::vector<Route> ingest_routes() {
  using http::verb;
  const std::vector<std::string_view> planned{
      "title", "artist", "album", "album_artist", "track",  "disc",     "year",        "genre",
      "path",  "guess",  "tag",   "encoding",     "update", "restore",  "cover_bytes", "lyrics_bytes",
      "clear", "image",  "start", "end",          "match",  "previous", "upgrade"};
  auto with_artist = planned;
  with_artist.emplace_back("artist_picture_bytes");
  return {
      {verb::post, "/api/v1/uploads/inspect", Access::kUploader, post_inspect, {}},
      {verb::post, "/api/v1/uploads/plan", Access::kUploader, post_plan, {}},
      {verb::post, "/api/v1/uploads/songs", Access::kUploader, post_song, planned},
      {verb::put, "/api/v1/uploads/songs", Access::kUploader, post_song, with_artist},
      {verb::post, "/api/v1/uploads/check", Access::kUploader, post_check, {}},
      {verb::post, "/api/v1/uploads/images", Access::kUploader, post_image, {}},
      {verb::delete_, "/api/v1/uploads/images/{id}", Access::kUploader, delete_image, {}},
  };
}

}  // namespace kadenza::views
