// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/trash.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "core/base32.hpp"
#include "core/json_getters.hpp"
#include "core/song_editor.hpp"
#include "rules/ingest/encoding.hpp"
#include "views/corrections.hpp"
#include "views/handlers.hpp"
#include "views/http_date.hpp"
#include "views/json.hpp"
#include "views/message_writer.hpp"
#include "views/problem.hpp"

namespace kadenza::views {
namespace {

using TrashResponse = core::Task<core::Result<Response>>;

constexpr std::size_t kTrashIdsBytesMax = std::size_t{64} * 1024;

/// A release comes from another node, and a path may have any bytes.
std::string released_text(std::string_view bytes) {
  return rules::ingest::decode_legacy(bytes, std::string(rules::ingest::kUtf8Encoding));
}

void write_release(JsonWriter& json, const core::Release& release) {
  json.member("cause", release.cause_name())
      .member("released_by", released_text(core::owner_name(release.by)));
  if (!release.host.empty()) json.member("released_on", released_text(release.host));
  if (release.date != core::WallTime()) json.member("released", rfc3339(release.date));
  if (release.path.empty()) return;
  const std::vector<std::uint8_t> path(release.path.begin(), release.path.end());
  json.member("path", released_text(release.path)).member("path_base32", core::base32_encode(path));
  json.member("modified_ns", release.modified_ns);
}

void write_trash_entry(JsonWriter& json, const core::TrashEntry& entry) {
  json.begin_object()
      .member("id", entry.id.text())
      .member("hash", entry.file.text())
      .member("size", entry.size);
  if (entry.format) json.member("format", core::to_string(*entry.format));
  write_release(json, entry.release);
  if (entry.expires) json.member("expires", rfc3339(*entry.expires));
  if (entry.song) {
    const auto& tags = entry.song->tags;
    json.key("song").begin_object().member("id", entry.song->id.text()).member("title", tags.title);
    json.member("artist", tags.artist).member("album", tags.album).end_object();
  }
  if (!entry.folder.empty()) json.member("folder", entry.folder);
  json.member("foreign", entry.foreign).member("forgotten_by_other", entry.forgotten_by_other);
  json.member("last_copy", entry.last_copy).end_object();
}

core::Result<std::vector<core::SongId>> trash_ids_in(const boost::json::object& body) {
  const auto invalid = core::fail(
      core::Errc::kInvalidArgument,
      core::message("trash_ids_invalid", "ids must be a list of 1 to {} ids of files in the trash.",
                    core::kPageLimitMax));
  const auto* list = core::json_member(body, "ids").if_array();
  if (list == nullptr || list->empty() || list->size() > core::kPageLimitMax) return invalid;
  std::vector<core::SongId> ids;
  for (const auto& item : *list) {
    const auto id = core::SongId::parse(item.is_string() ? std::string_view(item.get_string()) : "");
    if (!id) return invalid;
    if (!std::ranges::contains(ids, *id)) ids.push_back(*id);
  }
  return ids;
}

core::Result<core::Digest> alternate_argument(const Request& request) {
  if (const auto hash = core::Digest::parse(request.second_argument)) return *hash;
  return core::fail(core::Errc::kNotFound, "There is no alternate with this hash.");
}

TrashResponse get_trash(core::Trash& trash, Request& request, core::Deadline deadline) {
  KADENZA_CO_TRY(auto page, cursor_page_of(request));
  KADENZA_CO_TRY(auto json, co_await trash_page_json(trash, *request.principal, std::move(page), deadline));
  co_return json_response(std::move(json));
}

TrashResponse get_trash_entry(core::Trash& trash, Request& request, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto id, id_argument<core::SongId>(request, "file in the trash"));
  KADENZA_CO_TRY(const auto entry, co_await trash.inspect(id, *request.principal, deadline));
  JsonWriter json;
  write_trash_entry(json, entry);
  co_return json_response(json.take());
}

TrashResponse post_trash_restore(core::Trash& trash, Request& request, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto id, id_argument<core::SongId>(request, "file in the trash"));
  KADENZA_CO_TRY(const auto song, co_await trash.restore(id, *request.principal, deadline));
  co_return json_response(to_json(song));
}

TrashResponse post_trash_empty(core::Trash& trash, Request& request, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto body, co_await read_json(request.body, kTrashIdsBytesMax));
  KADENZA_CO_TRY(auto ids, trash_ids_in(body));
  const bool force = core::json_flag(body, "force");
  KADENZA_CO_TRY(const auto emptied,
                 co_await trash.empty(std::move(ids), *request.principal, deadline, force));
  JsonWriter json;
  json.begin_object()
      .member("files", emptied.files)
      .member("bytes", emptied.bytes)
      .key("skipped")
      .begin_array();
  for (const auto& skipped : emptied.skipped)
    write_message(json.begin_object().member("id", skipped.id.text()), skipped.reason).end_object();
  co_return json_response(json.end_array().end_object().take());
}

TrashResponse get_alternates(core::Trash& trash, Request& request, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto id, id_argument<core::SongId>(request, "song"));
  KADENZA_CO_TRY(const auto alternates, co_await trash.alternates(id, deadline));
  JsonWriter json;
  json.begin_object().key("items").begin_array();
  for (const auto& alternate : alternates) {
    json.begin_object().member("hash", alternate.file.text()).member("size", alternate.size);
    if (alternate.properties) write_properties(json, *alternate.properties);
    json.member("owner", core::owner_name(alternate.owner)).end_object();
  }
  co_return json_response(json.end_array().end_object().take());
}

TrashResponse post_alternate_choice(core::Trash& trash, Request& request, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto id, id_argument<core::SongId>(request, "song"));
  KADENZA_CO_TRY(const auto file, alternate_argument(request));
  KADENZA_CO_TRY(const auto song, co_await trash.choose_alternate(id, file, *request.principal, deadline));
  co_return json_response(to_json(song));
}

TrashResponse delete_alternate(core::Trash& trash, Request& request, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto id, id_argument<core::SongId>(request, "song"));
  KADENZA_CO_TRY(const auto file, alternate_argument(request));
  KADENZA_CO_TRY_VOID(co_await trash.remove_alternate(id, file, *request.principal, deadline));
  co_return empty_response(http::status::no_content);
}

template <TrashResponse (*Handle)(core::Trash&, Request&, core::Deadline)>
core::Task<Response> with_trash(Environment& environment, Request& request) {
  const auto editor = editor_of(environment);
  if (!editor) co_return problem(editor.error());
  const bool reads = request.method == http::verb::get || request.method == http::verb::head;
  const core::Deadline deadline = reads ? request.deadline : environment.clock.now() + kCorrectionTimeout;
  auto response = co_await Handle((*editor)->trash(), request, deadline);
  if (!response) co_return problem(response.error());
  co_return std::move(*response);
}

}  // namespace

core::Task<core::Result<std::string>> trash_page_json(core::Trash& trash, core::Principal by,
                                                      core::PageRequest page, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto entries, co_await trash.list(std::move(by), std::move(page), deadline));
  JsonWriter json;
  json.begin_object().key("items").begin_array();
  for (const auto& entry : entries.items) write_trash_entry(json, entry);
  write_cursor(json.end_array(), entries.next, entries.partial);
  if (const auto expiring = trash.check_expiry(); !expiring)
    write_message(json.key("paused").begin_object(), expiring.error().detail).end_object();
  co_return json.end_object().take();
}

std::vector<Route> trash_routes() {
  using enum Access;
  using http::verb;
  return {
      {verb::get, "/api/v1/trash", kAdmin, with_trash<get_trash>, {"limit", "cursor"}},
      {verb::post, "/api/v1/trash/empty", kAdmin, with_trash<post_trash_empty>, {}},
      {verb::get, "/api/v1/trash/{id}", kAdmin, with_trash<get_trash_entry>, {}},
      {verb::post, "/api/v1/trash/{id}/restore", kAdmin, with_trash<post_trash_restore>, {}},
      {verb::get, "/api/v1/songs/{id}/alternates", kLogIn, with_trash<get_alternates>, {}},
      {verb::post,
       "/api/v1/songs/{id}/alternates/{hash}/choose",
       kUploader,
       with_trash<post_alternate_choice>,
       {}},
      {verb::delete_, "/api/v1/songs/{id}/alternates/{hash}", kUploader, with_trash<delete_alternate>, {}},
  };
}

}  // namespace kadenza::views
