// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/listening/handler.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <fmt/format.h>

#include "views/attachment.hpp"
#include "views/handlers.hpp"
#include "views/http_date.hpp"
#include "views/problem.hpp"

namespace kadenza::views::listening {

using core::Result;
using core::Task;

Task<Response> run_operation(Operation operation, Environment& environment, Request& request) {
  if (environment.listeners == nullptr)
    co_return problem({core::Errc::kUnavailable, "This node does not store personal data."});
  auto response = co_await operation(environment, request);
  if (!response) co_return problem(response.error());
  if (!response->fields.contains("Cache-Control:")) response->add("Cache-Control", "no-store");
  co_return std::move(*response);
}

const core::Principal& caller(const Request& request) {
  if (!request.principal) throw std::logic_error("the route needs a login");
  return *request.principal;
}

Task<Result<core::Semaphore::Permit>> query_slot(Environment& environment, const Request& request) {
  auto slot = co_await environment.budgets.queries.acquire(request.deadline - environment.clock.now());
  if (!slot) co_return std::unexpected(overloaded());
  co_return std::move(*slot);
}

core::Deadline step_deadline(const Environment& environment) {
  return environment.clock.now() + environment.options.timeouts.call;
}

Task<Result<Body>> read_body(Environment& environment, Request& request, std::size_t bytes_max) {
  constexpr std::size_t kBytesPerPermit = 4U << 20U;
  constexpr std::size_t kReadBytes = 64U << 10U;
  KADENZA_CO_TRY_VOID(request.body.limit(bytes_max));
  const auto expected = static_cast<std::size_t>(request.body.length().value_or(bytes_max));
  Body body;
  if (expected > kUnbudgetedBytes) {
    auto& budget = environment.budgets.large_json_bodies;
    const auto units = std::min(expected / kBytesPerPermit + 1, budget.capacity());
    auto permit = co_await budget.acquire(request.deadline - environment.clock.now(), units);
    if (!permit) co_return std::unexpected(overloaded());
    body.permit = std::move(*permit);
  }
  for (bool more = true; more;) {
    const auto size = body.bytes.size();
    const auto wanted = std::min(expected + 1, kReadBytes);
    body.bytes.resize(size + wanted);
    const std::span into(reinterpret_cast<std::uint8_t*>(body.bytes.data()) + size, wanted);
    KADENZA_CO_TRY(const auto got, co_await request.body.read(into));
    body.bytes.resize(size + got);
    more = got == wanted;
  }
  request.deadline = step_deadline(environment);
  co_return body;
}

Task<Result<JsonBody>> read_members(Environment& environment, Request& request,
                                    std::span<const std::string_view> known) {
  constexpr std::size_t kJsonBytesMax = 2U << 20U;
  KADENZA_CO_TRY(auto body, co_await read_body(environment, request, kJsonBytesMax));
  JsonBody json;
  json.permit = std::move(body.permit);
  KADENZA_CO_TRY(json.object, parse_json_object(body.bytes));
  for (const auto& member : json.object) {
    if (std::ranges::contains(known, std::string_view(member.key()))) continue;
    co_return core::fail(core::Errc::kInvalidArgument,
                         fmt::format("The body has an unknown member \"{:.40}\". Valid members: {}.",
                                     std::string_view(member.key()), fmt::join(known, ", ")));
  }
  co_return json;
}

Task<Result<std::vector<std::optional<core::Song>>>> look_up(Environment& environment,
                                                             std::vector<core::SongId> ids,
                                                             core::Replace replace) {
  core::LookupRequest lookup{.songs = std::move(ids), .replace = replace};
  KADENZA_CO_TRY(auto found,
                 co_await environment.library.lookup(std::move(lookup), step_deadline(environment)));
  co_return std::move(found.songs);
}

void write_time(JsonWriter& json, std::string_view name, const std::optional<core::WallTime>& time) {
  json.key(name);
  time ? json.value(rfc3339(*time)) : json.null();
}

std::string_view to_string(core::Visibility visibility) {
  if (visibility == core::Visibility::kPrivate) return "private";
  return visibility == core::Visibility::kShared ? "shared" : "collaborative";
}

Result<core::Visibility> parse_visibility(std::string_view name) {
  using enum core::Visibility;
  for (const auto visibility : {kPrivate, kShared, kCollaborative}) {
    if (to_string(visibility) == name) return visibility;
  }
  return core::fail(core::Errc::kInvalidArgument,
                    core::message("invalid_playlist_visibility",
                                  "The visibility must be private, shared or collaborative."));
}

std::string_view to_string(core::ItemKind kind) {
  switch (kind) {
    case core::ItemKind::kSong:
      return "song";
    case core::ItemKind::kAlbum:
      return "album";
    case core::ItemKind::kArtist:
      return "artist";
    case core::ItemKind::kPlaylist:
      break;
  }
  return "playlist";
}

Result<void> require_complete(const core::Principal& who) {
  if (!who.receipt.stale()) return {};
  return core::fail(core::Errc::kUnavailable,
                    core::message("personal_data_unavailable",
                                  "Too few nodes are online to read all of your data. Try again later."));
}

Response no_content() {
  return empty_response(http::status::no_content);
}

Response download(std::string_view name, std::string_view content_type, std::string body) {
  auto response = text_response(http::status::ok, content_type, std::move(body));
  response.add("Content-Disposition", attachment(name));
  return response;
}

core::ItemKind kind_named(std::string_view segment) {
  if (segment == "songs") return core::ItemKind::kSong;
  if (segment == "playlists") return core::ItemKind::kPlaylist;
  return segment == "albums" ? core::ItemKind::kAlbum : core::ItemKind::kArtist;
}

core::Result<core::ItemRef> item_argument(const Request& request) {
  const auto kind = kind_named(request.target.segments[2]);
  KADENZA_TRY(const auto id, id_argument<core::Digest>(request, to_string(kind)));
  return core::ItemRef{kind, id};
}

}  // namespace kadenza::views::listening
