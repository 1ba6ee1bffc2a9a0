// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "core/identity.hpp"
#include "rules/smart/nsp.hpp"
#include "services/documents/edit.hpp"
#include "services/listeners/deleted_playlists.hpp"
#include "services/listeners/fields.hpp"
#include "services/listeners/playlist_document.hpp"
#include "services/listeners/playlist_index.hpp"
#include "services/listeners/playlist_removals.hpp"
#include "services/listeners/stored_listeners.hpp"

namespace kadenza::services::listeners {
namespace {

using core::PlaylistEdit;
using core::PlaylistId;
using core::PlaylistInfo;
using core::Result;
using core::Task;
using core::Visibility;

constexpr auto kIndexRepairTimeout = std::chrono::seconds(1);
/// A list starts no further count after the first time, and ends the running one after the second.
constexpr auto kRecountBudget = std::chrono::milliseconds(300);
constexpr auto kRecountTimeout = std::chrono::seconds(2);
constexpr std::size_t kRemovalIdLength = 16;
constexpr std::size_t kRemovalsListedMax = 1'000;

std::unexpected<core::Error> no_such_playlist() {
  return core::fail(core::Errc::kNotFound,
                    core::message("playlist_not_found", "There is no playlist with this id."));
}

Result<v1::PlaylistSummary> readable_header(const Document& document, const core::Principal& who) {
  auto header = playlist_header(document);
  if (!header || !may_read(*header, who)) return no_such_playlist();
  return std::move(*header);
}

std::unexpected<core::Error> smart_playlist_read_only() {
  return core::fail(
      core::Errc::kForbidden,
      core::message("smart_playlist_read_only",
                    "Rules choose the songs of a smart playlist. Its owner can edit the rules."));
}

Result<void> check_may_edit(const Document& document, const core::Principal& who, const PlaylistEdit& edit) {
  KADENZA_TRY(const auto header, readable_header(document, who));
  const auto info = playlist_info({}, header, who);
  if (info.smart) {
    if (!info.owned || edits_songs(edit)) return smart_playlist_read_only();
    return {};
  }
  if (edit.rules) {
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message("playlist_not_smart",
                      "An ordinary playlist cannot get rules. Create a smart playlist instead."));
  }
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

/// Apps send the name, comment and a public flag with every edit, also for a collaborator. The owner's are
/// always written: this node may have missed a change.
void drop_unchanged(PlaylistEdit& edit, const PlaylistInfo& info) {
  if (info.owned) return;
  if (edit.name == info.name) edit.name.reset();
  if (edit.comment == info.comment) edit.comment.reset();
  if (edit.visibility == info.visibility) edit.visibility.reset();
}

bool publishes(const PlaylistEdit& edit) {
  return edit.visibility && edit.visibility != Visibility::kPrivate;
}

/// Nobody edits the songs of a smart playlist, so a collaborative one is just shared.
Result<void> prepare_smart_edit(PlaylistEdit& edit) {
  if (edit.visibility == Visibility::kCollaborative) edit.visibility = Visibility::kShared;
  if (!edit.rules) return {};
  KADENZA_TRY(edit.rules, rules::smart::canonical_rules(*edit.rules));
  return {};
}

Result<void> remove_document(Document& document, const NextStamp& next) {
  document.remove(next());
  return {};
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

/// Completes `summary` too. `chosen` counts for a smart playlist.
Task<Result<core::Playlist>> load_playlist(PlaylistId id, const Document& document,
                                           const SmartSelection& chosen, const core::Principal& who,
                                           SongTable& songs, v1::PlaylistSummary& summary,
                                           core::Deadline deadline) {
  KADENZA_CO_TRY(summary, readable_header(document, who));
  core::Playlist playlist;
  if (const auto* rules = playlist_rules(document)) {
    SongTable selected(songs.library(), chosen.replace);
    KADENZA_CO_TRY_VOID(co_await selected.load(chosen.songs, deadline));
    playlist.entries = playlist_entries(chosen.songs, selected, summary);
    playlist.rules = *rules;
    playlist.matched = chosen.matched;
  } else {
    KADENZA_CO_TRY_VOID(co_await songs.load(playlist_songs(document), deadline));
    playlist.entries = playlist_entries(document, songs, summary);
    playlist.hidden = hidden_entries(document, songs);
  }
  playlist.info = playlist_info(id, summary, who);
  co_return playlist;
}

bool may_remove_entries(const PlaylistEdit& edit) {
  return edit.replace || !edit.remove_indexes.empty() || !edit.remove_entries.empty();
}

/// What the edit would take out of `playlist`.
Result<v1::PlaylistRemoval> planned_removal(const PlaylistEdit& edit, const EditContext& context,
                                            const Document& playlist) {
  if (!may_remove_entries(edit)) return v1::PlaylistRemoval();
  auto trial = playlist;
  const Store::Change change = [&](Document& document, const NextStamp& next) {
    return apply_playlist_edit(edit, context, document, next);
  };
  KADENZA_TRY_VOID(documents::apply_edit(trial, change, 1, context.now));
  return removal_between(playlist, trial, context);
}

bool owns_playlist(const Document& playlist, const core::Principal& who) {
  const auto header = playlist_header(playlist);
  return header && playlist_info({}, *header, who).owned;
}

Task<Result<void>> save_removal(LastKnownStore& store, PlaylistId id, const Document& playlist,
                                const LoggedRemoval& record, const core::Principal& who,
                                core::Deadline deadline) {
  if (record.removal.entries().empty()) co_return Result<void>();
  Store::Change change = [&](Document& log, const NextStamp& next) {
    return log_removal(log, record, playlist, owns_playlist(playlist, who), next);
  };
  KADENZA_CO_TRY_VOID(
      co_await store.edit(removal_log(id, playlist), std::move(change), deadline, who.receipt));
  co_return Result<void>();
}

/// Others see only their own: the playlist may have been private before.
std::vector<LoggedRemoval> visible_removals(const Document& log, const Document& playlist,
                                            const core::Principal& who, core::WallTime now) {
  auto records = logged_removals(log, now);
  if (!owns_playlist(playlist, who))
    std::erase_if(records, [&](const auto& record) { return record.removal.user() != who.login(); });
  return records;
}

Result<v1::PlaylistRemoval> find_removal(const std::vector<LoggedRemoval>& records, const std::string& id,
                                         bool complete) {
  const auto found = std::ranges::find(records, id, &LoggedRemoval::id);
  if (found != records.end()) return found->removal;
  if (!complete) return unproven();
  return core::fail(core::Errc::kNotFound,
                    core::message("playlist_removal_not_found",
                                  "There is no such removal. Removed songs can be restored for 30 days."));
}

Result<v1::PlaylistSummary> removable_header(const Document& playlist, const core::Principal& who) {
  KADENZA_TRY(auto header, readable_header(playlist, who));
  if (owns_playlist(playlist, who) || who.role == core::Role::kAdmin) return header;
  return core::fail(core::Errc::kForbidden,
                    core::message("playlist_removal_forbidden",
                                  "Only its owner or an administrator can remove a playlist."));
}

/// An administrator may undo an administrator's deletion, but not publish again what the owner has withdrawn.
Result<v1::PlaylistSummary> restorable_header(const Document& copy, const core::Principal& who) {
  KADENZA_TRY(auto header, readable_header(copy, who));
  if (owns_playlist(copy, who) ||
      (who.role == core::Role::kAdmin && DeletedPlaylists::is_deleted_by_admin(copy)))
    return header;
  return core::fail(core::Errc::kForbidden,
                    core::message("playlist_restore_forbidden", "Only its owner can restore this playlist."));
}

}  // namespace

Task<Result<std::vector<PlaylistInfo>>> StoredListeners::playlists(Principal who, Deadline deadline) {
  PlaylistIndex index(documents_, who.receipt, deadline);
  KADENZA_CO_TRY(auto list, co_await index.list(who));
  std::multimap<std::string, PlaylistInfo> by_name;
  for (auto& info : list) {
    auto name = core::normalise(info.name);
    by_name.emplace(std::move(name), std::move(info));
  }
  list.clear();
  for (auto& [name, info] : by_name) list.push_back(std::move(info));
  co_return list;
}

Task<Result<PlaylistInfo>> StoredListeners::recount(Principal who, PlaylistInfo listed, Deadline deadline) {
  KADENZA_CO_TRY(const auto document, co_await readable_playlist(who, listed.id, deadline));
  KADENZA_CO_TRY(const auto header, readable_header(*document, who));
  const auto* rules = playlist_rules(*document);
  if (rules == nullptr && playlist_songs(*document).empty()) co_return listed;
  if (rules != nullptr) {
    SmartPlaylists::Request request{playlist_owner(header, who.receipt), listed.id, *rules};
    KADENZA_CO_TRY(const auto chosen, co_await smart_.evaluate(std::move(request), deadline));
    if (!chosen.complete || chosen.selection.songs.size() == listed.song_count) co_return listed;
  }
  // Opening it stores the new totals.
  KADENZA_CO_TRY(auto opened, co_await playlist(who, listed.id, deadline));
  co_return std::move(opened.info);
}

Task<Result<std::vector<PlaylistInfo>>> StoredListeners::counted_playlists(Principal who, Deadline deadline) {
  KADENZA_CO_TRY(auto list, co_await playlists(who, deadline));
  if (who.receipt.stale()) co_return list;
  who.receipt = {};
  const auto began = clock_.now();
  const auto by = std::min<Deadline>(deadline, began + kRecountTimeout);
  // From a random start, so that every playlist has its turn when there is not time for all.
  const std::size_t start = std::hash<core::Digest>()(random_id()) % std::max<std::size_t>(list.size(), 1);
  for (std::size_t i = 0; i < list.size() && clock_.now() - began < kRecountBudget; ++i) {
    auto& info = list[(start + i) % list.size()];
    // Apps skip an empty playlist, and would never see that its songs are back.
    if (!info.smart && info.song_count > 0) continue;
    auto counted = co_await recount(who, info, by);
    if (counted) info = std::move(*counted);
  }
  co_return list;
}

Task<Result<LastKnownStore::Known>> StoredListeners::readable_playlist(Principal who, PlaylistId id,
                                                                       Deadline deadline) {
  KADENZA_CO_TRY(auto known, co_await documents_.read(playlist_document(id), deadline, who.receipt));
  if (readable_header(*known, who)) co_return known;
  if (!known.complete && !known->removed) co_return unproven();
  PlaylistIndex index(documents_, {}, std::min<Deadline>(deadline, clock_.now() + kIndexRepairTimeout));
  if (known->removed) {
    (void)co_await index.remove_wherever_listed(id, who);
  } else if (auto summary = playlist_header(*known)) {
    SongTable songs(library_, core::Replace::kUnavailable);
    KADENZA_CO_TRY_VOID(co_await songs.load(playlist_songs(*known), deadline));
    playlist_entries(*known, songs, *summary);
    const bool counted = !summary->smart();
    (void)co_await index.repair(id, *known, std::move(*summary), counted);
  }
  co_return no_such_playlist();
}

Task<Result<core::Playlist>> StoredListeners::read_playlist(Principal who, PlaylistId id, bool grouped,
                                                            Deadline deadline) {
  KADENZA_CO_TRY(const auto document, co_await readable_playlist(who, id, deadline));
  KADENZA_CO_TRY(auto summary, readable_header(*document, who));
  SmartPlaylists::Evaluation chosen;
  if (const auto* rules = playlist_rules(*document)) {
    SmartPlaylists::Request request{playlist_owner(summary, who.receipt), id, *rules};
    request.grouped = grouped;
    KADENZA_CO_TRY(chosen, co_await smart_.evaluate(std::move(request), deadline));
  }
  SongTable songs(library_, core::Replace::kUnavailable);
  KADENZA_CO_TRY(auto playlist,
                 co_await load_playlist(id, *document, chosen.selection, who, songs, summary, deadline));
  // Concurrent edits and changes to the library outdate a summary.
  PlaylistIndex index(documents_, {}, std::min<Deadline>(deadline, clock_.now() + kIndexRepairTimeout));
  if (document.complete)
    (void)co_await index.repair(id, *document, std::move(summary),
                                chosen.complete && (grouped || !playlist.info.smart));
  co_return playlist;
}

Task<Result<core::Playlist>> StoredListeners::preview_playlist(Principal who, std::string rules,
                                                               std::size_t limit, Deadline deadline) {
  core::Playlist playlist;
  KADENZA_CO_TRY(playlist.rules, rules::smart::canonical_rules(rules));
  SmartPlaylists::Request request{std::move(who), std::nullopt, playlist.rules, true};
  KADENZA_CO_TRY(auto chosen, co_await smart_.evaluate(std::move(request), deadline));
  auto& selection = chosen.selection;
  playlist.matched = selection.matched;
  playlist.info.smart = true;
  playlist.info.song_count = static_cast<std::uint32_t>(selection.songs.size());
  playlist.info.duration = selection.duration;
  selection.songs.resize(std::min(limit, selection.songs.size()));
  SongTable songs(library_, selection.replace);
  KADENZA_CO_TRY_VOID(co_await songs.load(selection.songs, deadline));
  v1::PlaylistSummary shown;
  playlist.entries = playlist_entries(selection.songs, songs, shown);
  co_return playlist;
}

Task<Result<core::Playlist>> StoredListeners::create_playlist(Principal who, PlaylistEdit content,
                                                              Deadline deadline) {
  if (!content.name) content.name.emplace();
  SongTable songs(library_, core::Replace::kUnavailable);
  KADENZA_CO_TRY_VOID(co_await prepare_edit(content, songs, deadline));
  const auto listed = co_await documents_.read(user_document("playlists", who), deadline);
  if (listed && listed_playlists(**listed).size() >= core::kPlaylistsMax)
    co_return over_limit(core::kPlaylistsMax, "playlists per user");
  SmartPlaylists::Evaluation chosen;
  if (content.rules) {
    if (content.replace && content.replace->empty()) content.replace.reset();
    if (edits_songs(content)) co_return smart_playlist_read_only();
    KADENZA_CO_TRY_VOID(prepare_smart_edit(content));
    SmartPlaylists::Request request{who, std::nullopt, *content.rules, true};
    KADENZA_CO_TRY(chosen, co_await smart_.evaluate(std::move(request), deadline));
  }

  const PlaylistId id{random_id().bytes};
  const EditContext context{songs, {}, clock_.wall_now(), false, who.login()};
  Store::Change change = [&](Document& document, const NextStamp& next) {
    set_playlist_owner(document, who, context.now, next);
    return apply_playlist_edit(content, context, document, next);
  };
  KADENZA_CO_TRY(const auto document,
                 co_await documents_.create(playlist_document(id), std::move(change), deadline, who.receipt));
  v1::PlaylistSummary summary;
  KADENZA_CO_TRY(auto playlist,
                 co_await load_playlist(id, *document, chosen.selection, who, songs, summary, deadline));
  PlaylistIndex index(documents_, who.receipt, deadline);
  Result<void> added;
  if (publishes(content)) added = co_await index.add_owner(summary.owner());
  if (added) added = co_await index.add(id, *document, summary);
  if (added) co_return playlist;
  // After any other error the playlist may still be listed.
  if (added.error().code == core::Errc::kTooLarge) {
    Store::Change undo = remove_document;
    (void)co_await documents_.edit(playlist_document(id), std::move(undo), deadline, who.receipt);
  }
  co_return std::unexpected(std::move(added).error());
}

Task<Result<core::Playlist>> StoredListeners::edit_playlist(Principal who, PlaylistId id, PlaylistEdit edit,
                                                            Deadline deadline) {
  KADENZA_CO_TRY(const auto before, co_await readable_playlist(who, id, deadline));
  KADENZA_CO_TRY(auto summary, readable_header(*before, who));
  drop_unchanged(edit, playlist_info(id, summary, who));
  KADENZA_CO_TRY_VOID(check_may_edit(*before, who, edit));
  if (!before.complete && !knows_entries(*before, edit)) co_return unproven();
  SongTable songs(library_, core::Replace::kUnavailable);
  KADENZA_CO_TRY_VOID(co_await prepare_edit(edit, songs, deadline));
  EditContext context{songs, playlist_songs(*before), clock_.wall_now(), !before.complete, who.login()};
  KADENZA_CO_TRY_VOID(co_await songs.load(context.hidden, deadline));
  std::erase_if(context.hidden, [&](const auto& song) { return songs.find(song) != nullptr; });
  std::ranges::sort(context.hidden);
  SmartSelection chosen;
  if (const auto* stored = playlist_rules(*before)) {
    KADENZA_CO_TRY_VOID(prepare_smart_edit(edit));
    SmartPlaylists::Request request{who, id, edit.rules.value_or(*stored), edit.rules.has_value()};
    auto evaluated = co_await smart_.evaluate(std::move(request), deadline);
    if (evaluated) chosen = std::move(evaluated->selection);
    // Making it private must work even while its songs are unknown.
    if (!evaluated && edit.rules) co_return std::unexpected(std::move(evaluated).error());
  }

  v1::PlaylistRemoval restored;
  if (edit.restore) {
    KADENZA_CO_TRY(const auto log, co_await documents_.read(removal_log(id, *before), deadline, who.receipt));
    KADENZA_CO_TRY(restored, find_removal(visible_removals(*log, *before, who, context.now), *edit.restore,
                                          log.complete));
  }
  LoggedRemoval record;
  record.id = random_id().text().substr(0, kRemovalIdLength);
  KADENZA_CO_TRY(record.removal, planned_removal(edit, context, *before));
  KADENZA_CO_TRY_VOID(co_await save_removal(documents_, id, *before, record, who, deadline));
  const auto planned = record.removal.SerializeAsString();

  PlaylistIndex index(documents_, who.receipt, deadline);
  if (publishes(edit)) KADENZA_CO_TRY_VOID(co_await index.add_owner(summary.owner()));
  Store::Change change = [&](Document& document, const NextStamp& next) -> Result<void> {
    KADENZA_TRY_VOID(check_may_edit(document, who, edit));
    if (document.items != before->items) {
      KADENZA_TRY(record.removal, planned_removal(edit, context, document));
    }
    KADENZA_TRY_VOID(apply_playlist_edit(edit, context, document, next));
    return edit.restore ? restore_entries(document, restored, next) : Result<void>();
  };
  KADENZA_CO_TRY(const auto after,
                 co_await documents_.edit(playlist_document(id), std::move(change), deadline, who.receipt));
  // Another edit came between the plan and this one.
  if (record.removal.SerializeAsString() != planned)
    (void)co_await save_removal(documents_, id, *after, record, who, deadline);
  KADENZA_CO_TRY(auto playlist, co_await load_playlist(id, *after, chosen, who, songs, summary, deadline));
  if (!record.removal.entries().empty()) playlist.removal = record.id;
  const auto updated = co_await index.update(id, *after, std::move(summary));
  // The edit is stored, and a retry would add its songs twice. The next read repairs a summary.
  if (!updated && !edits_songs(edit)) co_return std::unexpected(updated.error());
  co_return playlist;
}

Task<Result<void>> StoredListeners::remove_playlist(Principal who, PlaylistId id, Deadline deadline) {
  KADENZA_CO_TRY(const auto document, co_await readable_playlist(who, id, deadline));
  KADENZA_CO_TRY(const auto header, removable_header(*document, who));
  DeletedPlaylists deleted(documents_, clock_.wall_now(), who.receipt, deadline);
  KADENZA_CO_TRY_VOID(co_await deleted.keep(id, *document, header, !owns_playlist(*document, who)));
  // In this order, a failure leaves at most an entry that the next read or removal drops.
  Store::Change change = remove_document;
  KADENZA_CO_TRY_VOID(
      co_await documents_.edit(playlist_document(id), std::move(change), deadline, who.receipt));
  PlaylistIndex index(documents_, who.receipt, deadline);
  KADENZA_CO_TRY_VOID(co_await index.remove(id, header.owner()));
  DeletedPlaylists earlier(documents_, clock_.wall_now(), {},
                           std::min<Deadline>(deadline, clock_.now() + kIndexRepairTimeout));
  auto owner = playlist_owner(header, {});
  if (!who.receipt.unreplicated()) (void)co_await earlier.expire(std::move(owner));
  co_return Result<void>();
}

Task<Result<std::vector<core::PlaylistRemoval>>> StoredListeners::playlist_removals(Principal who,
                                                                                    PlaylistId id,
                                                                                    Deadline deadline) {
  KADENZA_CO_TRY(const auto document, co_await readable_playlist(who, id, deadline));
  KADENZA_CO_TRY(const auto log, co_await documents_.read(removal_log(id, *document), deadline, who.receipt));
  const auto records = visible_removals(*log, *document, who, clock_.wall_now());
  auto copies = song_copies(*document);
  SongTable songs(library_, core::Replace::kUnavailable);
  std::vector<core::PlaylistRemoval> list;
  for (const auto& record : records) {
    const auto missing = missing_entries(record.removal, copies);
    if (missing.empty()) continue;
    std::vector<core::SongId> shown;
    for (std::size_t i = 0; i < std::min(missing.size(), core::kRemovalSongsShown); ++i) {
      if (const auto song = id_from<core::SongId>(missing[i].song())) shown.push_back(*song);
    }
    KADENZA_CO_TRY_VOID(co_await songs.load(shown, deadline));
    list.push_back({record.id, record.removal.user(), time_of(record.removal.time()), missing.size(), {}});
    for (const auto& song : shown) {
      if (const auto* found = songs.find(song)) list.back().songs.push_back(*found);
    }
    if (list.size() == kRemovalsListedMax) break;
  }
  if (list.empty() && !log.complete) co_return unproven();
  co_return list;
}

Task<Result<std::vector<PlaylistInfo>>> StoredListeners::deleted_playlists(Principal who, Deadline deadline) {
  DeletedPlaylists deleted(documents_, clock_.wall_now(), who.receipt, deadline);
  KADENZA_CO_TRY(auto list, co_await deleted.list(who));
  DeletedPlaylists earlier(documents_, clock_.wall_now(), {},
                           std::min<Deadline>(deadline, clock_.now() + kIndexRepairTimeout));
  if (!who.receipt.stale()) (void)co_await earlier.expire(who);
  co_return list;
}

Task<Result<core::Playlist>> StoredListeners::restore_playlist(Principal who, PlaylistId id,
                                                               Deadline deadline) {
  DeletedPlaylists deleted(documents_, clock_.wall_now(), who.receipt, deadline);
  const auto new_id = DeletedPlaylists::restored_id(id);
  KADENZA_CO_TRY(const auto copy, co_await deleted.find(id));
  // A repeated request finds it restored already.
  if (!playlist_header(copy)) co_return co_await playlist(who, new_id, deadline);
  KADENZA_CO_TRY(const auto header, restorable_header(copy, who));
  KADENZA_CO_TRY(const auto document, co_await deleted.restore(id, copy));
  PlaylistIndex index(documents_, who.receipt, deadline);
  KADENZA_CO_TRY_VOID(co_await index.add(new_id, *document, header));
  auto owner = playlist_owner(header, who.receipt);
  KADENZA_CO_TRY_VOID(co_await deleted.erase(id, std::move(owner)));
  co_return co_await playlist(who, new_id, deadline);
}

}  // namespace kadenza::services::listeners
