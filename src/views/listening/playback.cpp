// SPDX-License-Identifier: AGPL-3.0-or-later
// Now playing, the play queue and bookmarks.
#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "core/other_copies.hpp"
#include "views/accounts/display_name.hpp"
#include "views/handlers.hpp"
#include "views/json.hpp"
#include "views/listening/handler.hpp"
#include "views/listening/routes.hpp"
#include "views/plays.hpp"

namespace kadenza::views::listening {
namespace {

/// {"items": [...]} of the entries whose songs the library has; `write_rest` adds their other members.
/// With `once`, only the first entry of each song.
template <class Entry, class Write>
Reply entries_with_songs(Environment& environment, std::vector<Entry> entries, Write write_rest,
                         bool once = false) {
  std::vector<core::SongId> ids(entries.size());
  std::ranges::transform(entries, ids.begin(), &Entry::song);
  KADENZA_CO_TRY(const auto songs, co_await look_up(environment, std::move(ids)));
  JsonWriter json;
  std::set<core::SongId> listed;
  json.begin_object().key("items").begin_array();
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const auto& song = songs[i];
    if (!song || (once && !listed.insert(song->id).second)) continue;
    write(json.begin_object().key("song"), *song);
    write_rest(json.member("position_ms", entries[i].position.count()), entries[i]);
    json.end_object();
  }
  co_return json_response(json.end_array().end_object().take());
}

void write_bookmark(JsonWriter& json, const core::Bookmark& bookmark) {
  json.member("comment", bookmark.comment);
  write_time(json, "created", bookmark.created);
  write_time(json, "changed", bookmark.changed);
}

Reply get_now_playing(Environment& environment, Request& request) {
  KADENZA_CO_TRY(auto entries, co_await environment.listeners->now_playing(request.deadline));
  co_return co_await entries_with_songs(
      environment, std::move(entries),
      [users = environment.users](JsonWriter& json, const core::NowPlaying& playing) {
        json.member("user", playing.user).member("name", shown_name(users, playing.user));
        write_time(json.member("client", playing.client).member("paused", playing.paused), "reported",
                   playing.reported);
      });
}

Reply put_now_playing(Environment& environment, Request& request) {
  static constexpr std::array<std::string_view, 4> kMembers{"song", "client", "position_ms", "paused"};
  KADENZA_CO_TRY(const auto body, co_await read_members(environment, request, kMembers));
  JsonInput input;
  core::NowPlaying playing;
  playing.song = input.id<core::SongId>(body.object, "song");
  playing.client = input.text(body.object, "client").value_or("");
  playing.position = input.duration(body.object, "position_ms");
  playing.paused = input.flag(body.object, "paused").value_or(false);
  KADENZA_CO_TRY_VOID(input.result());
  KADENZA_CO_TRY_VOID(co_await record_playing(environment, request, std::move(playing)));
  co_return no_content();
}

Reply delete_now_playing(Environment& environment, Request& request) {
  std::string client(request.parameter("client").value_or(""));
  KADENZA_CO_TRY_VOID(
      co_await environment.listeners->report_stopped(caller(request), std::move(client), request.deadline));
  co_return no_content();
}

Reply get_privacy(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const bool shown,
                 co_await environment.listeners->shows_playing(caller(request), request.deadline));
  JsonWriter json;
  co_return json_response(json.begin_object().member("show_playing", shown).end_object().take());
}

Reply put_privacy(Environment& environment, Request& request) {
  static constexpr std::array<std::string_view, 1> kMembers{"show_playing"};
  KADENZA_CO_TRY(const auto body, co_await read_members(environment, request, kMembers));
  JsonInput input;
  const auto shown = input.flag(body.object, "show_playing");
  if (!shown) input.reject("show_playing", "true or false");
  KADENZA_CO_TRY_VOID(input.result());
  KADENZA_CO_TRY_VOID(
      co_await environment.listeners->show_playing(caller(request), *shown, request.deadline));
  co_return no_content();
}

Reply get_queue(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto queue, co_await environment.listeners->queue(caller(request), request.deadline));
  KADENZA_CO_TRY(const auto slot, co_await query_slot(environment, request));
  KADENZA_CO_TRY(const auto songs, co_await look_up(environment, queue.songs));
  JsonWriter json;
  json.begin_object().key("songs").begin_array();
  for (const auto& song : songs) {
    if (song) write(json, *song);
  }
  json.end_array().member("current", queue.current).member("position_ms", queue.position.count());
  json.member("client", queue.client);
  write_time(json, "changed", queue.songs.empty() ? std::nullopt : std::optional(queue.changed));
  co_return json_response(json.end_object().take());
}

Reply put_queue(Environment& environment, Request& request) {
  static constexpr std::array<std::string_view, 4> kMembers{"songs", "current", "position_ms", "client"};
  KADENZA_CO_TRY(const auto body, co_await read_members(environment, request, kMembers));
  JsonInput input;
  core::PlayQueue queue;
  if (JsonInput::member(body.object, "songs") == nullptr) input.reject("songs", "an array of song ids");
  queue.songs = input.song_ids(body.object, "songs");
  queue.current = input.number(body.object, "current", UINT32_MAX).value_or(0);
  queue.position = input.duration(body.object, "position_ms");
  queue.client = input.text(body.object, "client").value_or("");
  KADENZA_CO_TRY_VOID(input.result());
  KADENZA_CO_TRY_VOID(
      co_await environment.listeners->save_queue(caller(request), std::move(queue), request.deadline));
  co_return no_content();
}

Reply get_copies(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto id, id_argument<core::SongId>(request, "song"));
  const auto copies = co_await core::other_copies(environment.library, id, request.deadline);
  JsonWriter json;
  write_all(json.begin_object(), "items", copies);
  co_return json_response(json.end_object().take());
}

Reply get_bookmarks(Environment& environment, Request& request) {
  KADENZA_CO_TRY(auto entries, co_await environment.listeners->bookmarks(caller(request), request.deadline));
  co_return co_await entries_with_songs(environment, std::move(entries), write_bookmark, true);
}

Reply put_bookmark(Environment& environment, Request& request) {
  static constexpr std::array<std::string_view, 2> kMembers{"position_ms", "comment"};
  std::vector<core::Bookmark> bookmarks(1);
  KADENZA_CO_TRY(bookmarks[0].song, id_argument<core::SongId>(request, "song"));
  KADENZA_CO_TRY(const auto body, co_await read_members(environment, request, kMembers));
  JsonInput input;
  bookmarks[0].position = input.duration(body.object, "position_ms");
  bookmarks[0].comment = input.text(body.object, "comment").value_or("");
  KADENZA_CO_TRY_VOID(input.result());
  KADENZA_CO_TRY_VOID(co_await environment.listeners->save_bookmarks(caller(request), std::move(bookmarks),
                                                                     request.deadline));
  co_return no_content();
}

Reply delete_bookmark(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto song, id_argument<core::SongId>(request, "song"));
  KADENZA_CO_TRY_VOID(
      co_await environment.listeners->remove_bookmark(caller(request), song, request.deadline));
  co_return no_content();
}

}  // namespace

std::vector<Route> playback_routes() {
  using enum Access;
  using http::verb;
  return {
      {verb::get, "/api/v1/now-playing", kLogIn, handle<get_now_playing>, {}},
      {verb::put, "/api/v1/me/now-playing", kLogIn, handle<put_now_playing>, {}},
      {verb::delete_, "/api/v1/me/now-playing", kLogIn, handle<delete_now_playing>, {"client"}},
      {verb::get, "/api/v1/me/privacy", kLogIn, handle<get_privacy>, {}},
      {verb::put, "/api/v1/me/privacy", kLogIn, handle<put_privacy>, {}},
      {verb::get, "/api/v1/me/queue", kLogIn, handle<get_queue>, {}},
      {verb::put, "/api/v1/me/queue", kLogIn, handle<put_queue>, {}},
      {verb::get, "/api/v1/songs/{id}/copies", kLogIn, handle<get_copies>, {}},
      {verb::get, "/api/v1/me/bookmarks", kLogIn, handle<get_bookmarks>, {}},
      {verb::put, "/api/v1/me/bookmarks/{id}", kLogIn, handle<put_bookmark>, {}},
      {verb::delete_, "/api/v1/me/bookmarks/{id}", kLogIn, handle<delete_bookmark>, {}},
  };
}

}  // namespace kadenza::views::listening
