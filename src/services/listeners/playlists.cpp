// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "core/identity.hpp"
#include "services/listeners/fields.hpp"
#include "services/listeners/playlist_document.hpp"
#include "services/listeners/stored_listeners.hpp"

// Playlists are listed from indexes: one per owner, and one of all that are not private. An index has two
// fields per playlist. Only the owner sets "listed", so a collaborator's late summary cannot list a playlist
// that has been removed or made private.
namespace kadenza::services::listeners {
namespace {

using core::PlaylistEdit;
using core::PlaylistId;
using core::PlaylistInfo;
using core::Result;
using core::Task;
using core::Visibility;

constexpr std::string_view kSharedIndex = "playlists";
constexpr std::string_view kListed = "l";
constexpr std::string_view kSummary = "s";
constexpr auto kSummaryRepairTimeout = std::chrono::seconds(1);

std::string index_field(std::string_view kind, const PlaylistId& id) {
  return std::string(kind) + raw(id);
}

std::string own_index(const core::Principal& who) {
  return user_document("playlists", who);
}

std::string own_index(const v1::Owner& owner) {
  core::Principal who;
  who.user = owner.user();
  who.account_id = owner.account_id();
  return own_index(who);
}

std::unexpected<core::Error> no_such_playlist() {
  return core::fail(core::Errc::kNotFound,
                    core::message("playlist_not_found", "There is no playlist with this id."));
}

Result<v1::PlaylistSummary> readable_header(const Document& document, const core::Principal& who) {
  auto header = playlist_header(document);
  if (!header) return no_such_playlist();
  const auto info = playlist_info({}, *header, who);
  if (!info.owned && info.visibility == Visibility::kPrivate) return no_such_playlist();
  return std::move(*header);
}

Result<void> check_may_edit(const Document& document, const core::Principal& who, const PlaylistEdit& edit) {
  KADENZA_TRY(const auto header, readable_header(document, who));
  const auto info = playlist_info({}, header, who);
  if (!info.editable) {
    return core::fail(
        core::Errc::kForbidden,
        core::message("playlist_edit_forbidden",
                      "Only its owner can change this playlist. The owner can make it collaborative."));
  }
  if (!info.owned && (edit.name || edit.comment || edit.visibility)) {
    return core::fail(core::Errc::kForbidden,
                      core::message("playlist_settings_forbidden",
                                    "Only its owner can change a playlist's name, comment or visibility."));
  }
  return {};
}

/// Apps send the name, comment and a public flag with every edit, changed or not.
void drop_unchanged(PlaylistEdit& edit, const PlaylistInfo& info) {
  if (edit.name == info.name) edit.name.reset();
  if (edit.comment == info.comment) edit.comment.reset();
  if (edit.visibility == info.visibility && !info.owned) edit.visibility.reset();
}

/// Checks an edit on its own, and loads the songs that it adds.
Task<Result<void>> prepare_edit(const PlaylistEdit& edit, SongTable& songs, core::Deadline deadline) {
  if (edit.name) KADENZA_CO_TRY_VOID(check_name(*edit.name));
  if (edit.comment) KADENZA_CO_TRY_VOID(check_text("The comment", *edit.comment, core::kCommentBytesMax));
  auto ids = edit.replace.value_or(std::vector<core::SongId>());
  ids.insert(ids.end(), edit.add.begin(), edit.add.end());
  if (std::max(ids.size(), edit.moves.size()) > core::kPlaylistSongsMax)
    co_return over_limit(core::kPlaylistSongsMax, "songs in a playlist");
  co_return co_await songs.require(std::move(ids), deadline);
}

/// Whether the edit would be refused, without storing anything.
Result<void> try_edit(Document copy, const PlaylistEdit& edit, const SongTable& songs,
                      const std::vector<core::SongId>& hidden) {
  const NextStamp next = [time = copy.newest().time]() mutable { return crdt::Stamp{++time, 0}; };
  return apply_playlist_edit(edit, songs, hidden, copy, next);
}

/// Completes `summary` too.
Task<Result<core::Playlist>> load_playlist(PlaylistId id, const Document& document,
                                           const core::Principal& who, SongTable& songs,
                                           v1::PlaylistSummary& summary, core::Deadline deadline) {
  KADENZA_CO_TRY(summary, readable_header(document, who));
  KADENZA_CO_TRY_VOID(co_await songs.load(playlist_songs(document), deadline));
  core::Playlist playlist;
  playlist.entries = playlist_entries(document, songs, summary);
  playlist.info = playlist_info(id, summary, who);
  co_return playlist;
}

Task<Result<void>> write_summary(LastKnownStore& documents, std::string index, PlaylistId id,
                                 const v1::PlaylistSummary& summary, bool list, core::Deadline deadline) {
  Store::Change change = [&](Document& document, const NextStamp& next) {
    if (list) document.fields.put(index_field(kListed, id), {}, next());
    if (document.fields.find(index_field(kListed, id)) != nullptr)
      document.fields.put(index_field(kSummary, id), summary.SerializeAsString(), next());
    return Result<void>();
  };
  KADENZA_CO_TRY_VOID(co_await documents.edit(std::move(index), std::move(change), deadline));
  co_return Result<void>();
}

Task<Result<void>> unlist(LastKnownStore& documents, std::string index, PlaylistId id,
                          core::Deadline deadline) {
  Store::Change change = [&](Document& document, const NextStamp& next) {
    for (const auto kind : {kListed, kSummary}) remove_field(document, index_field(kind, id), next);
    return Result<void>();
  };
  KADENZA_CO_TRY_VOID(co_await documents.edit(std::move(index), std::move(change), deadline));
  co_return Result<void>();
}

Task<Result<void>> publish(LastKnownStore& documents, PlaylistId id, const v1::PlaylistSummary& summary,
                           bool list_own, bool list_shared, core::Deadline deadline) {
  KADENZA_CO_TRY_VOID(
      co_await write_summary(documents, own_index(summary.owner()), id, summary, list_own, deadline));
  if (summary.visibility() == std::to_underlying(Visibility::kPrivate)) co_return Result<void>();
  co_return co_await write_summary(documents, std::string(kSharedIndex), id, summary, list_shared, deadline);
}

void add_listed(const Document& index, const core::Principal& who,
                std::map<PlaylistId, PlaylistInfo>& found) {
  for (const auto& [key, entry] : index.fields.entries()) {
    if (!entry.value || !key.starts_with(kListed)) continue;
    const auto id = id_from<PlaylistId>(std::string_view(key).substr(kListed.size()));
    if (!id) continue;
    const auto summary = parsed<v1::PlaylistSummary>(index, index_field(kSummary, *id));
    if (!summary) continue;
    auto info = playlist_info(*id, *summary, who);
    if (info.owned || info.visibility != Visibility::kPrivate) found.emplace(*id, std::move(info));
  }
}

}  // namespace

Task<Result<std::vector<PlaylistInfo>>> StoredListeners::playlists(Principal who, Deadline deadline) {
  KADENZA_CO_TRY(const auto own, co_await documents_.read(own_index(who), deadline));
  KADENZA_CO_TRY(const auto shared, co_await documents_.read(std::string(kSharedIndex), deadline));
  std::map<PlaylistId, PlaylistInfo> found;
  add_listed(*own, who, found);
  add_listed(*shared, who, found);
  std::multimap<std::string, PlaylistInfo> by_name;
  for (const auto& [id, info] : found) by_name.emplace(core::normalise(info.name), info);
  std::vector<PlaylistInfo> list;
  list.reserve(by_name.size());
  for (auto& [name, info] : by_name) list.push_back(std::move(info));
  co_return list;
}

Task<Result<core::Playlist>> StoredListeners::playlist(Principal who, PlaylistId id, Deadline deadline) {
  KADENZA_CO_TRY(const auto document, co_await documents_.read(playlist_document(id), deadline));
  SongTable songs(library_);
  v1::PlaylistSummary summary;
  KADENZA_CO_TRY(auto playlist, co_await load_playlist(id, *document, who, songs, summary, deadline));

  // Concurrent edits and changes to the library outdate a summary.
  const auto by = std::min<Deadline>(deadline, clock_.now() + kSummaryRepairTimeout);
  auto index_name = playlist.info.owned ? own_index(who) : std::string(kSharedIndex);
  const auto index = co_await documents_.read(std::move(index_name), by);
  const auto* listed = index ? (*index)->fields.find(index_field(kSummary, id)) : nullptr;
  if (listed != nullptr && *listed != summary.SerializeAsString())
    (void)co_await publish(documents_, id, summary, false, false, by);
  co_return playlist;
}

Task<Result<core::Playlist>> StoredListeners::create_playlist(Principal who, PlaylistEdit content,
                                                              Deadline deadline) {
  if (!content.name) content.name.emplace();
  SongTable songs(library_);
  KADENZA_CO_TRY_VOID(co_await prepare_edit(content, songs, deadline));
  KADENZA_CO_TRY(const auto index, co_await documents_.read(own_index(who), deadline));
  if (count_fields(*index, kListed) >= core::kPlaylistsMax)
    co_return over_limit(core::kPlaylistsMax, "playlists per user");

  const PlaylistId id{random_id().bytes};
  Store::Change change = [&](Document& document, const NextStamp& next) {
    set_playlist_owner(document, who, clock_.wall_now(), next);
    return apply_playlist_edit(content, songs, {}, document, next);
  };
  KADENZA_CO_TRY(const auto document,
                 co_await documents_.edit(playlist_document(id), std::move(change), deadline));
  v1::PlaylistSummary summary;
  KADENZA_CO_TRY(auto playlist, co_await load_playlist(id, *document, who, songs, summary, deadline));
  KADENZA_CO_TRY_VOID(co_await publish(documents_, id, summary, true, true, deadline));
  co_return playlist;
}

Task<Result<core::Playlist>> StoredListeners::edit_playlist(Principal who, PlaylistId id, PlaylistEdit edit,
                                                            Deadline deadline) {
  KADENZA_CO_TRY(const auto before, co_await documents_.read(playlist_document(id), deadline));
  KADENZA_CO_TRY(auto summary, readable_header(*before, who));
  const auto info = playlist_info(id, summary, who);
  drop_unchanged(edit, info);
  KADENZA_CO_TRY_VOID(check_may_edit(*before, who, edit));
  SongTable songs(library_);
  KADENZA_CO_TRY_VOID(co_await prepare_edit(edit, songs, deadline));
  auto hidden = playlist_songs(*before);
  KADENZA_CO_TRY_VOID(co_await songs.load(hidden, deadline));
  std::erase_if(hidden, [&](const auto& song) { return songs.find(song) != nullptr; });
  std::ranges::sort(hidden);

  // Unlisted first, so that no failure leaves a private playlist's name in the shared index.
  if (edit.visibility == Visibility::kPrivate) {
    KADENZA_CO_TRY_VOID(try_edit(*before, edit, songs, hidden));
    KADENZA_CO_TRY_VOID(co_await unlist(documents_, std::string(kSharedIndex), id, deadline));
  }
  Store::Change change = [&](Document& document, const NextStamp& next) -> Result<void> {
    KADENZA_TRY_VOID(check_may_edit(document, who, edit));
    return apply_playlist_edit(edit, songs, hidden, document, next);
  };
  KADENZA_CO_TRY(const auto after,
                 co_await documents_.edit(playlist_document(id), std::move(change), deadline));
  KADENZA_CO_TRY(auto playlist, co_await load_playlist(id, *after, who, songs, summary, deadline));
  const bool list = edit.visibility.has_value();
  const auto published = co_await publish(documents_, id, summary, false, list, deadline);
  // The edit is stored, and a retry would add its songs twice. The next read repairs a summary.
  if (!published && list && !edits_songs(edit)) co_return std::unexpected(published.error());
  co_return playlist;
}

Task<Result<void>> StoredListeners::remove_playlist(Principal who, PlaylistId id, Deadline deadline) {
  KADENZA_CO_TRY(const auto document, co_await documents_.read(playlist_document(id), deadline));
  KADENZA_CO_TRY(const auto header, readable_header(*document, who));
  if (!playlist_info(id, header, who).owned && who.role != core::Role::kAdmin)
    co_return core::fail(core::Errc::kForbidden,
                         core::message("playlist_removal_forbidden",
                                       "Only its owner or an administrator can remove a playlist."));
  // In this order, a failure never leaves a listed playlist that cannot be opened.
  KADENZA_CO_TRY_VOID(co_await unlist(documents_, std::string(kSharedIndex), id, deadline));
  KADENZA_CO_TRY_VOID(co_await unlist(documents_, own_index(header.owner()), id, deadline));
  Store::Change change = [](Document& removed, const NextStamp& next) {
    removed.remove(next());
    return Result<void>();
  };
  KADENZA_CO_TRY_VOID(co_await documents_.edit(playlist_document(id), std::move(change), deadline));
  co_return Result<void>();
}

}  // namespace kadenza::services::listeners
