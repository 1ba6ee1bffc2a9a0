// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/deleted_playlists.hpp"

#include <algorithm>

#include "core/sha256.hpp"
#include "services/listeners/fields.hpp"
#include "services/listeners/playlist_removals.hpp"

namespace kadenza::services::listeners {
namespace {

using core::PlaylistId;
using core::PlaylistInfo;
using core::Result;
using core::Task;

constexpr std::string_view kDeletedField = "deleted";
/// Follows the time in that field.
constexpr std::string_view kByAdmin = "admin";
constexpr int kCopiesExpiredAtOnce = 4;
constexpr int kRestoresFollowedMax = 16;

std::string deleted_copy(const PlaylistId& id) {
  return "deleted-playlist/" + id.text();
}

std::string deleted_list(const core::Principal& owner) {
  return user_document("deleted-playlists", owner);
}

void copy_playlist(const Document& from, Document& to) {
  auto fields = from.fields;
  fields.drop(kDeletedField);
  to.fields.merge(fields);
  to.items.merge(from.items);
  // Concurrent edits can leave more than one edit may write.
  if (to.live_bytes() + core::kCommentBytesMax <= documents::kDocumentBytesMax) return;
  const auto places = to.items.in_order();
  for (auto i = core::kPlaylistSongsMax; i < places.size(); ++i) to.items.remove(places[i].id);
}

}  // namespace

PlaylistId DeletedPlaylists::restored_id(const PlaylistId& id) {
  return {core::sha256(deleted_copy(id)).bytes};
}

bool DeletedPlaylists::is_deleted_by_admin(const Document& copy) {
  const auto* deleted = copy.fields.find(kDeletedField);
  return deleted != nullptr && *deleted == raw(time_from(*deleted)).append(kByAdmin);
}

Task<Result<void>> DeletedPlaylists::keep(PlaylistId id, const Document& playlist, v1::PlaylistSummary header,
                                          bool by_admin) {
  Store::Change copy = [&](Document& document, const NextStamp& next) {
    copy_playlist(playlist, document);
    document.fields.put(kRemovalLogField, removal_log(id, playlist), next());
    document.fields.put(kDeletedField, raw(now_).append(by_admin ? kByAdmin : ""), next());
    return Result<void>();
  };
  const auto copied = co_await documents_.edit(deleted_copy(id), std::move(copy), deadline_, receipt_);
  // An earlier deletion failed halfway, and its copy has been restored or has expired.
  if (!copied && copied.error().code == core::Errc::kNotFound) co_return Result<void>();
  if (!copied) co_return std::unexpected(copied.error());
  header.clear_comment();
  header.set_song_count(static_cast<std::uint32_t>(playlist.items.size()));
  header.set_changed(milliseconds_of(now_));
  Store::Change add = [&](Document& document, const NextStamp& next) {
    document.fields.put("owner", header.owner().SerializeAsString(), next());
    document.fields.put(raw(id), header.SerializeAsString(), next());
    return Result<void>();
  };
  const auto owner = playlist_owner(header, receipt_);
  KADENZA_CO_TRY_VOID(co_await documents_.edit(deleted_list(owner), std::move(add), deadline_, receipt_));
  co_return Result<void>();
}

Task<Result<std::vector<PlaylistInfo>>> DeletedPlaylists::list_with_expired(core::Principal owner) {
  KADENZA_CO_TRY(const auto known, co_await documents_.read(deleted_list(owner), deadline_, receipt_));
  std::vector<PlaylistInfo> found;
  for (const auto& [key, field] : known->fields.entries()) {
    const auto id = id_from<PlaylistId>(key);
    if (!id) continue;
    if (const auto summary = parsed<v1::PlaylistSummary>(*known, key))
      found.push_back(playlist_info(*id, *summary, owner));
  }
  if (found.empty() && !known.complete) co_return unproven();
  std::ranges::sort(found, std::greater<>(), &PlaylistInfo::changed);
  co_return found;
}

Task<Result<std::vector<PlaylistInfo>>> DeletedPlaylists::list(core::Principal owner) {
  KADENZA_CO_TRY(auto found, co_await list_with_expired(std::move(owner)));
  std::erase_if(found, [this](const PlaylistInfo& info) { return expired(info.changed); });
  co_return found;
}

Task<Result<Document>> DeletedPlaylists::find(PlaylistId id) {
  KADENZA_CO_TRY(const auto copy, co_await documents_.read(deleted_copy(id), deadline_, receipt_));
  const auto* deleted = copy->fields.find(kDeletedField);
  if (deleted == nullptr || expired(time_from(*deleted))) co_return Document();
  co_return *copy;
}

Task<Result<LastKnownStore::Known>> DeletedPlaylists::restore(PlaylistId id, const Document& copy) {
  Store::Change change = [&](Document& document, const NextStamp& next) {
    copy_playlist(copy, document);
    document.fields.put("changed", raw(now_), next());
    return Result<void>();
  };
  co_return co_await documents_.create(playlist_document(restored_id(id)), std::move(change), deadline_,
                                       receipt_);
}

Task<Result<void>> DeletedPlaylists::erase(PlaylistId id, core::Principal owner) {
  Store::Change remove = [](Document& document, const NextStamp& next) {
    document.remove(next());
    return Result<void>();
  };
  const auto removed = co_await documents_.edit(deleted_copy(id), std::move(remove), deadline_, receipt_);
  if (!removed && removed.error().code != core::Errc::kNotFound) co_return std::unexpected(removed.error());
  Store::Change unlist = [&](Document& document, const NextStamp& next) {
    remove_field(document, raw(id), next);
    return Result<void>();
  };
  KADENZA_CO_TRY_VOID(co_await documents_.edit(deleted_list(owner), std::move(unlist), deadline_, receipt_));
  co_return Result<void>();
}

Task<Result<void>> DeletedPlaylists::expire_log(PlaylistId id) {
  KADENZA_CO_TRY(const auto copy, co_await documents_.read(deleted_copy(id), deadline_));
  const auto name = removal_log(id, *copy);
  KADENZA_CO_TRY(const auto log, co_await documents_.read(name, deadline_));
  if (log->fields.entries().empty()) co_return Result<void>();
  Store::Change change = [this](Document& document, const NextStamp& next) {
    expire_removals(document, now_, next);
    return Result<void>();
  };
  KADENZA_CO_TRY_VOID(co_await documents_.edit(name, std::move(change), deadline_, receipt_));
  co_return Result<void>();
}

Task<Result<void>> DeletedPlaylists::expire(core::Principal owner) {
  KADENZA_CO_TRY(auto found, co_await list_with_expired(owner));
  for (int i = 0; i < kCopiesExpiredAtOnce && !found.empty(); ++i, found.pop_back()) {
    if (found.size() <= core::kPlaylistsMax && now_ < found.back().changed + kPlaylistErasureAge) break;
    KADENZA_CO_TRY_VOID(co_await expire_log(found.back().id));
    KADENZA_CO_TRY_VOID(co_await erase(found.back().id, owner));
  }
  co_return Result<void>();
}

Task<std::optional<PlaylistId>> restored_playlist(LastKnownStore& documents, PlaylistId id,
                                                  core::Deadline deadline) {
  for (int restores = 0; restores <= kRestoresFollowedMax; ++restores) {
    const auto known = co_await documents.read(playlist_document(id), deadline);
    if (!known) break;
    if (restores > 0 && playlist_header(**known)) co_return id;
    if (!(*known)->removed) break;
    id = DeletedPlaylists::restored_id(id);
  }
  co_return std::nullopt;
}

}  // namespace kadenza::services::listeners
