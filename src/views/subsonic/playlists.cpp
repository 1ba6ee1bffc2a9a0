// SPDX-License-Identifier: AGPL-3.0-or-later
// Playlists. Subsonic's "public" covers shared and collaborative ones.
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "views/batches.hpp"
#include "views/subsonic/endpoints.hpp"
#include "views/subsonic/entities.hpp"
#include "views/subsonic/ids.hpp"

namespace kadenza::views::subsonic {
namespace {

/// What a key of Environment::hidden_from_apps weighs, in ids.
constexpr std::size_t kReaderCost = 10;

void write_playlist_info(Call& call, const core::PlaylistInfo& info) {
  Document& out = call.out;
  out.set("id", to_text(info.id))
      .set("name", info.name)
      .set("comment", info.comment)
      .set("owner", info.owner);
  out.set("public", info.visibility != core::Visibility::kPrivate).set("songCount", info.song_count);
  out.set("duration", whole_seconds(info.duration)).set("created", info.created);
  // Apps keep their copy until this date changes, and a smart playlist can change at any time.
  out.set("changed", info.smart ? call.environment.clock.wall_now() : info.changed);
  write_cover_of(call, info);
  if (call.extended) out.set("readonly", !info.editable);
}

std::string reader_key(const Call& call, const core::PlaylistId& id) {
  return id.text() + call.who().key() + '/' + call.client().substr(0, core::kNameBytesMax);
}

core::Task<void> write_playlist(Call& call, const core::Playlist& playlist) {
  co_await load_gains(call, playlist.entries, &core::PlaylistEntry::song);
  std::vector<core::SongId> hidden;
  hidden.reserve(playlist.hidden.size());
  for (const auto& one : playlist.hidden) hidden.push_back(one.entry.named);
  call.environment.hidden_from_apps.put(reader_key(call, playlist.info.id), hidden,
                                        hidden.size() + kReaderCost);
  for (const auto& entry : playlist.entries) {
    if (entry.song.cover && entry.song.id == playlist.info.cover_song)
      call.covers.emplace(entry.song.id, *entry.song.cover);
  }
  call.out.object("playlist");
  write_playlist_info(call, playlist.info);
  call.out.list("entry");
  for (const auto& entry : playlist.entries) {
    call.out.item();
    write_song(call, entry.song);
    call.out.end();
  }
}

Outcome get_playlists(Call& call) {
  if (call.names_another_user())
    co_return core::fail(core::Errc::kForbidden, "Only their owner can list a user's playlists.");
  KADENZA_CO_TRY(const auto playlists,
                 co_await call.listeners().counted_playlists(call.who(), call.deadline()));
  co_await load_covers(call, playlists);
  call.out.object("playlists").list("playlist");
  for (const auto& info : playlists) {
    call.out.item();
    write_playlist_info(call, info);
    call.out.end();
  }
  co_return core::Result<void>();
}

Outcome get_playlist(Call& call) {
  KADENZA_CO_TRY(const auto id, required_id<core::PlaylistId>(call));
  auto reading = call.wants_groups() ? call.listeners().playlist(call.who(), id, call.deadline())
                                     : call.listeners().ungrouped_playlist(call.who(), id, call.deadline());
  KADENZA_CO_TRY(const auto playlist, co_await std::move(reading));
  co_await write_playlist(call, playlist);
  co_return core::Result<void>();
}

Outcome create_playlist(Call& call) {
  core::PlaylistEdit edit;
  if (const auto name = call.text("name")) edit.name = *name;
  KADENZA_CO_TRY(edit.replace, song_ids(call, "songId"));
  KADENZA_CO_TRY_VOID(co_await drop_missing(call.environment, edit, call.deadline()));
  core::Playlist playlist;
  if (call.text("playlistId")) {
    KADENZA_CO_TRY(const auto id, required_id<core::PlaylistId>(call, "playlistId"));
    edit.hidden_when_read = call.environment.hidden_from_apps.get(reader_key(call, id));
    KADENZA_CO_TRY(playlist,
                   co_await call.listeners().edit_playlist(call.who(), id, std::move(edit), call.deadline()));
  } else {
    if (!edit.name) co_return std::unexpected(missing_parameter("name"));
    KADENZA_CO_TRY(playlist,
                   co_await call.listeners().create_playlist(call.who(), std::move(edit), call.deadline()));
  }
  auto own = co_await call.listeners().annotations(call.who(), call.deadline());
  KADENZA_CO_TRY_VOID(co_await call.annotate(std::move(own)));
  co_await write_playlist(call, playlist);
  co_return core::Result<void>();
}

core::Result<core::PlaylistEdit> requested_edit(const Call& call) {
  core::PlaylistEdit edit;
  if (const auto name = call.text("name")) edit.name = *name;
  if (const auto comment = call.request.parameter("comment")) edit.comment = *comment;
  if (call.text("public")) {
    KADENZA_TRY(const bool is_public, call.flag("public", false));
    edit.visibility = is_public ? core::Visibility::kShared : core::Visibility::kPrivate;
  }
  KADENZA_TRY(edit.add, song_ids(call, "songIdToAdd"));
  for (const auto& text : call.request.parameters("songIndexToRemove")) {
    if (text.empty()) continue;
    KADENZA_TRY(const auto index, parse_integer("songIndexToRemove", text, std::numeric_limits<int>::max()));
    edit.remove_indexes.push_back(static_cast<std::size_t>(index));
  }
  return edit;
}

Outcome update_playlist(Call& call) {
  KADENZA_CO_TRY(const auto id, required_id<core::PlaylistId>(call, "playlistId"));
  KADENZA_CO_TRY(auto edit, requested_edit(call));
  if (!edit.remove_indexes.empty())
    edit.hidden_when_read = call.environment.hidden_from_apps.get(reader_key(call, id));
  KADENZA_CO_TRY_VOID(co_await drop_missing(call.environment, edit, call.deadline()));
  if (edit.visibility == core::Visibility::kShared) {
    // Apps send "public" with every edit; a collaborative playlist stays one.
    KADENZA_CO_TRY(const auto playlist, co_await call.listeners().playlist(call.who(), id, call.deadline()));
    if (playlist.info.visibility == core::Visibility::kCollaborative)
      edit.visibility = playlist.info.visibility;
  }
  KADENZA_CO_TRY_VOID(
      co_await call.listeners().edit_playlist(call.who(), id, std::move(edit), call.deadline()));
  co_return core::Result<void>();
}

Outcome delete_playlist(Call& call) {
  KADENZA_CO_TRY(const auto id, required_id<core::PlaylistId>(call));
  co_return co_await call.listeners().remove_playlist(call.who(), id, call.deadline());
}

}  // namespace

std::vector<Endpoint> playlist_endpoints() {
  using enum Endpoint::Kind;
  return {{"/rest/getPlaylists", kRead, get_playlists},
          {"/rest/getPlaylist", kList, get_playlist},
          {"/rest/createPlaylist", kWrite, create_playlist},
          {"/rest/updatePlaylist", kWrite, update_playlist},
          {"/rest/deletePlaylist", kWrite, delete_playlist}};
}

}  // namespace kadenza::views::subsonic
