// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "core/links.hpp"
#include "core/other_copies.hpp"
#include "views/accounts/display_name.hpp"
#include "views/batches.hpp"
#include "views/handlers.hpp"
#include "views/json.hpp"
#include "views/link_base.hpp"
#include "views/listening/handler.hpp"
#include "views/listening/routes.hpp"
#include "views/transcoding.hpp"

namespace kadenza::views::listening {
namespace {

using core::ItemKind;

/// A list stops looking up titles after reading this many songs.
constexpr std::size_t kTitleSongsReadMax = 20'000;

void write_share(JsonWriter& json, const core::Share& share, const std::string& base,
                 const std::string& title = {}) {
  json.begin_object()
      .member("id", share.id)
      .member("token", share.token)
      .member("path", core::share_link("", share.token))
      .member("url", core::share_link(base, share.token));
  if (!title.empty()) json.member("title", title);
  json.member("owner", share.owner);
  json.member("description", share.description).key("items").begin_array();
  for (const auto& item : share.items) {
    json.begin_object().member("type", to_string(item.kind)).member("id", item.id.text()).end_object();
  }
  json.end_array();
  write_time(json, "created", share.created);
  write_time(json, "expires", share.expires);
  write_time(json.member("visits", share.visits), "last_visited", share.last_visited);
  json.end_object();
}

Response share_response(const core::Share& share, const std::string& base, http::status status) {
  JsonWriter json;
  write_share(json, share, base);
  return json_response(json.take(), status);
}

core::ShareEdit share_edit(JsonInput& input, const boost::json::object& object) {
  core::ShareEdit edit;
  edit.description = input.text(object, "description");
  if (object.contains("expires"))
    edit.expires =
        input.time(JsonInput::member(object, "expires"), "expires").value_or(core::WallTime::max());
  return edit;
}

std::vector<core::ItemRef> share_items(JsonInput& input, const boost::json::object& object) {
  constexpr std::array kKinds{ItemKind::kSong, ItemKind::kAlbum, ItemKind::kPlaylist};
  std::vector<core::ItemRef> items;
  for (const auto* item : input.objects(object, "items")) {
    const auto type = input.text(*item, "type");
    const auto* kind = std::ranges::find_if(kKinds, [&](ItemKind one) { return type == to_string(one); });
    if (kind == kKinds.end()) {
      input.reject("type", "song, album or playlist");
    } else {
      items.push_back({*kind, input.id<core::Digest>(*item, "id")});
    }
  }
  return items;
}

Reply get_shares(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto shares,
                 co_await environment.listeners->shares(caller(request), request.deadline));
  JsonWriter json;
  json.begin_object().key("items").begin_array();
  const std::string base = link_base(environment, request);
  for (const auto& share : shares) write_share(json, share, base);
  co_return json_response(json.end_array().end_object().take());
}

Reply post_share(Environment& environment, Request& request) {
  static constexpr std::array<std::string_view, 3> kMembers{"items", "description", "expires"};
  KADENZA_CO_TRY(const auto body, co_await read_members(environment, request, kMembers));
  JsonInput input;
  auto items = share_items(input, body.object);
  auto settings = share_edit(input, body.object);
  KADENZA_CO_TRY_VOID(input.result());
  KADENZA_CO_TRY_VOID(co_await drop_missing(environment, items, request.deadline));
  KADENZA_CO_TRY(const auto share,
                 co_await environment.listeners->create_share(caller(request), std::move(items),
                                                              std::move(settings), request.deadline));
  co_return share_response(share, link_base(environment, request), http::status::created);
}

Reply patch_share(Environment& environment, Request& request) {
  static constexpr std::array<std::string_view, 2> kMembers{"description", "expires"};
  KADENZA_CO_TRY(const auto body, co_await read_members(environment, request, kMembers));
  JsonInput input;
  auto edit = share_edit(input, body.object);
  KADENZA_CO_TRY_VOID(input.result());
  std::string id(request.argument);
  KADENZA_CO_TRY(const auto share, co_await environment.listeners->edit_share(
                                       caller(request), std::move(id), std::move(edit), request.deadline));
  co_return share_response(share, link_base(environment, request), http::status::ok);
}

Reply delete_share(Environment& environment, Request& request) {
  std::string id(request.argument);
  KADENZA_CO_TRY_VOID(
      co_await environment.listeners->remove_share(caller(request), std::move(id), request.deadline));
  co_return no_content();
}

/// The user that the path names, on whose behalf an administrator acts.
core::Result<core::Principal> link_owner(const Environment& environment, const Request& request) {
  KADENZA_TRY(auto owner, environment.accounts.principal_of(request.argument));
  owner.receipt = request.receipt;
  return owner;
}

Reply get_user_shares(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto owner, link_owner(environment, request));
  KADENZA_CO_TRY(const auto shares, co_await environment.listeners->shares(owner, request.deadline));
  KADENZA_CO_TRY(const auto slot, co_await query_slot(environment, request));
  JsonWriter json;
  json.begin_object().key("items").begin_array();
  const std::string base = link_base(environment, request);
  std::size_t songs_read = 0;
  for (const auto& share : shares) {
    core::Result<core::OpenedShare> content = core::OpenedShare();
    if (songs_read < kTitleSongsReadMax)
      content = co_await environment.listeners->share_content(owner, share, request.deadline);
    if (content) songs_read += content->songs.size();
    write_share(json, share, base, content ? content->title : "");
  }
  co_return json_response(json.end_array().end_object().take());
}

Reply delete_user_share(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto owner, link_owner(environment, request));
  KADENZA_CO_TRY_VOID(
      co_await environment.listeners->remove_share(owner, request.target.segments.back(), request.deadline));
  co_return no_content();
}

Reply get_share_policy(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto policy, co_await environment.listeners->share_policy(request.deadline));
  JsonWriter json;
  json.begin_object().member("enabled", policy.enabled).member("max_days", policy.days_max);
  co_return json_response(json.end_object().take());
}

Reply put_share_policy(Environment& environment, Request& request) {
  static constexpr std::array<std::string_view, 2> kMembers{"enabled", "max_days"};
  KADENZA_CO_TRY(const auto body, co_await read_members(environment, request, kMembers));
  JsonInput input;
  const auto enabled = input.flag(body.object, "enabled");
  if (!enabled) input.reject("enabled", "true or false");
  const auto days = input.number(body.object, "max_days", core::kShareDaysMax);
  KADENZA_CO_TRY_VOID(input.result());
  const core::SharePolicy policy{*enabled, static_cast<std::uint32_t>(days.value_or(0))};
  KADENZA_CO_TRY_VOID(
      co_await environment.listeners->set_share_policy(caller(request), policy, request.deadline));
  co_return no_content();
}

core::Task<core::Result<std::shared_ptr<const core::OpenedShare>>> open_link(Environment& environment,
                                                                             const Request& request,
                                                                             bool visit) {
  std::string token(request.parameter("token").value_or(""));
  co_return co_await environment.listeners->open_share(std::move(token), visit, request.deadline);
}

Reply get_shared(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto opened,
                 co_await open_link(environment, request, request.method == http::verb::get));
  KADENZA_CO_TRY(const auto slot,
                 co_await environment.visitors.work_slot(request.deadline - environment.clock.now()));
  JsonWriter json;
  json.begin_object().member("title", opened->title).member("description", opened->share.description);
  json.member("owner_name", shown_name(environment.users, opened->share.owner));
  write_time(json.member("owner", opened->share.owner), "expires", opened->share.expires);
  json.key("songs").begin_array();
  for (auto song : opened->songs) {
    song.owner.clear();  // visitors learn no other user's name
    write(json, song);
  }
  co_return json_response(json.end_array().end_object().take());
}

/// The share's song with this id. The page may have been open since before another copy replaced it.
core::Task<core::Result<core::SongId>> shared_song(Environment& environment, const Request& request) {
  KADENZA_CO_TRY(const auto opened, co_await open_link(environment, request, false));
  const auto is_shared = [&](const core::SongId& id) {
    return std::ranges::contains(opened->songs, id, &core::Song::id);
  };
  const auto id = core::SongId::parse(request.argument).value_or(core::SongId());
  if (is_shared(id)) co_return id;
  KADENZA_CO_TRY(const auto groups, co_await environment.library.groups(request.deadline));
  for (const auto& copy : groups->copies_of(core::ItemRef::of(id))) {
    if (const core::SongId other{copy.id.bytes}; is_shared(other)) co_return other;
  }
  co_return core::fail(core::Errc::kNotFound,
                       core::message("song_not_in_share", "This link does not include that song."));
}

core::Task<Response> answer_for_song(Handler handler, Environment& environment, Request& request,
                                     core::SongId song) {
  const std::string id = song.text();
  const auto given = std::exchange(request.argument, id);
  auto response = co_await handler(environment, request);
  request.argument = given;
  co_return response;
}

/// Answers as `handler` does for a user, if the link's share has the song.
template <Handler handler, bool needs_work_slot = false>
Reply if_shared(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto id, co_await shared_song(environment, request));
  core::Semaphore::Permit slot;
  if (needs_work_slot) {
    KADENZA_CO_TRY(slot, co_await environment.visitors.work_slot(request.deadline - environment.clock.now()));
  }
  co_return co_await answer_for_song(handler, environment, request, id);
}

/// The same for audio, which comes from another copy of the track if the song cannot be read.
template <Handler handler>
Reply play_if_shared(Environment& environment, Request& request) {
  KADENZA_CO_TRY(const auto id, co_await shared_song(environment, request));
  auto response = co_await answer_for_song(handler, environment, request, id);
  if (response.status != http::status::not_found && response.status != http::status::service_unavailable)
    co_return response;
  const auto copies = co_await core::other_copies(environment.library, id, request.deadline);
  for (const core::Song& copy : copies) {
    auto other = co_await answer_for_song(handler, environment, request, copy.id);
    if (other.status < http::status::bad_request) co_return other;
  }
  co_return response;
}

template <Operation operation>
Reply as_visitor(Environment& environment, Request& request) {
  const auto source = request.source();
  KADENZA_CO_TRY(auto place, environment.visitors.begin_request(source));
  KADENZA_CO_TRY(auto response, co_await operation(environment, request));
  KADENZA_CO_TRY_VOID(environment.visitors.hold(source, std::move(place), response));
  co_return response;
}

}  // namespace

std::vector<Route> share_routes() {
  using enum Access;
  using http::verb;
  return {
      {verb::get, "/api/v1/shares", kLogIn, handle<get_shares>, {}},
      {verb::post, "/api/v1/shares", kLogIn, handle<post_share>, {}},
      {verb::patch, "/api/v1/shares/{id}", kLogIn, handle<patch_share>, {}},
      {verb::delete_, "/api/v1/shares/{id}", kLogIn, handle<delete_share>, {}},
      {verb::get, "/api/v1/users/{name}/shares", kAdmin, handle<get_user_shares>, {}},
      {verb::delete_, "/api/v1/users/{name}/shares/{id}", kAdmin, handle<delete_user_share>, {}},
      {verb::get, "/api/v1/share-policy", kLogIn, handle<get_share_policy>, {}},
      {verb::put, "/api/v1/share-policy", kAdmin, handle<put_share_policy>, {}},
      {verb::get, "/api/v1/shared", kOpen, handle<as_visitor<get_shared>>, {"token"}},
      {verb::get,
       "/api/v1/shared/songs/{id}/audio",
       kOpen,
       handle<as_visitor<play_if_shared<get_audio>>>,
       {"token", "download", "v", "at_ms", "at_byte"}},
      {verb::get,
       "/api/v1/shared/songs/{id}/cover",
       kOpen,
       handle<as_visitor<if_shared<get_cover, true>>>,
       {"token", "size", "v"}},
      {verb::get,
       "/api/v1/shared/songs/{id}/waveform",
       kOpen,
       handle<as_visitor<if_shared<get_waveform>>>,
       {"token"}},
      {verb::get,
       "/api/v1/shared/songs/{id}/lyrics",
       kOpen,
       handle<as_visitor<if_shared<get_song_lyrics, true>>>,
       {"token"}},
      {verb::get,
       "/api/v1/shared/songs/{id}/transcode",
       kOpen,
       handle<as_visitor<play_if_shared<get_transcode>>>,
       {"token", "format", "bitrate", "offset_ms"}},
  };
}

}  // namespace kadenza::views::listening
