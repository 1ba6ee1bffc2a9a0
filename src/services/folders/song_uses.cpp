// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/song_uses.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <utility>

#include "core/amendments.hpp"
#include "services/folders/coverage.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;
using rules::ingest::KnownFile;

using Heirs = std::map<core::SongId, core::SongId>;

std::vector<core::Principal> enabled_users(const Context& context) {
  std::vector<core::Principal> users;
  for (const std::string& key : context.users()) {
    if (auto user = context.accounts.principal_of(key))
      users.emplace_back(std::move(*user)).receipt = core::Receipt(true);
  }
  return users;
}

Task<Result<std::vector<core::PlaylistInfo>>> own_playlists(const Context& context, core::Principal user) {
  KADENZA_CO_TRY(auto all, co_await context.listeners.playlists(std::move(user), context.deadline()));
  std::erase_if(all, [](const core::PlaylistInfo& info) { return !info.owned || info.smart; });
  co_return all;
}

/// The song of the newest present file that has the audio of `original` and came after it.
std::optional<core::SongId> heir_of(const rules::ingest::KnownFiles& known, const KnownFile& original) {
  const auto is_present = [&known](const std::string& path) { return !known.find(path)->deleted; };
  if (is_cue_image(original) || std::ranges::any_of(known.paths_of(original.songs.front().song), is_present))
    return std::nullopt;
  const KnownFile* newest = &original;
  for (const std::string& path : known.paths_with(original.songs.front().stream)) {
    const KnownFile* copy = known.find(path);
    if (!copy->deleted && !is_cue_image(*copy) && copy->since > newest->since) newest = copy;
  }
  return newest == &original ? std::nullopt : std::optional(newest->songs.front().song);
}

Task<Result<void>> pass_marks(const Context& context, core::Principal user, const Heirs& heirs) {
  KADENZA_CO_TRY(const auto notes,
                 co_await context.listeners.current_annotations(user, false, context.deadline()));
  std::vector<core::Mark> given, taken;
  for (const auto& [from, to] : heirs) {
    const auto old = notes->of(core::ItemRef::of(from));
    const auto heir = core::ItemRef::of(to);
    if (old.rating > 0 && notes->of(heir).rating == 0)
      given.push_back({heir, std::nullopt, old.rating, std::nullopt});
    if (!old.starred) continue;
    given.push_back({heir, true, std::nullopt, old.starred});
    taken.push_back({core::ItemRef::of(from), false, std::nullopt, std::nullopt});
  }
  if (!given.empty())
    KADENZA_CO_TRY_VOID(co_await context.listeners.mark(user, std::move(given), context.deadline()));
  if (!taken.empty())
    KADENZA_CO_TRY_VOID(co_await context.listeners.mark(user, std::move(taken), context.deadline()));
  co_return Result<void>();
}

/// Replaces playlist entries one at a time, to preserve concurrent edits and the entries of removed songs.
Task<Result<void>> pass_entries(const Context& context, core::Principal user, const Heirs& heirs) {
  KADENZA_CO_TRY(const auto playlists, co_await own_playlists(context, user));
  for (const core::PlaylistInfo& info : playlists) {
    KADENZA_CO_TRY(const auto playlist,
                   co_await context.listeners.playlist(user, info.id, context.deadline()));
    for (std::size_t i = 0; i < playlist.entries.size(); ++i) {
      const auto heir = heirs.find(playlist.entries[i].song.id);
      if (heir == heirs.end()) continue;
      core::PlaylistEdit edit;
      edit.remove_entries.push_back(playlist.entries[i].id);
      edit.add.push_back(heir->second);
      edit.add_at = i;
      KADENZA_CO_TRY_VOID(
          co_await context.listeners.edit_playlist(user, info.id, std::move(edit), context.deadline()));
    }
  }
  co_return Result<void>();
}

}  // namespace

Task<Result<std::vector<SongUse>>> uses_of(const Context& context, std::set<core::SongId> songs) {
  std::map<core::SongId, SongUse> by_id;
  const auto users = songs.empty() ? std::vector<core::Principal>() : enabled_users(context);
  for (const core::Principal& user : users) {
    KADENZA_CO_TRY(const auto notes,
                   co_await context.listeners.current_annotations(user, false, context.deadline()));
    for (const core::SongId& id : songs) {
      if (notes->of(core::ItemRef::of(id)).starred) ++by_id[id].stars;
    }
    KADENZA_CO_TRY(const auto playlists, co_await own_playlists(context, user));
    for (const core::PlaylistInfo& info : playlists) {
      KADENZA_CO_TRY(const auto playlist,
                     co_await context.listeners.playlist(user, info.id, context.deadline()));
      for (const core::PlaylistEntry& entry : playlist.entries) {
        if (songs.contains(entry.song.id)) ++by_id[entry.song.id].playlist_entries;
      }
    }
  }
  std::vector<SongUse> uses;
  for (const auto& use : by_id) {
    core::LookupRequest lookup;
    lookup.songs.push_back(use.first);
    KADENZA_CO_TRY(auto found, co_await context.library.lookup(std::move(lookup), context.deadline()));
    if (found.songs.front()) uses.emplace_back(use.second).song = std::move(*found.songs.front());
  }
  co_return uses;
}

Task<Result<std::set<core::SongId>>> songs_of_folders(const Context& context, std::set<std::string> ignored,
                                                      bool with_deleted) {
  KADENZA_CO_TRY(const auto folders,
                 co_await file_lists::listed_folders(context.documents, context.deadline()));
  std::set<core::SongId> songs;
  const file_lists::FileVisitor note = [&](const std::string& path, const KnownFile& file) {
    if (is_displaced(path) || (file.deleted && !with_deleted)) return;
    for (const core::FileIdentity& song : file.songs) songs.insert(song.song);
  };
  for (const auto& folder : folders) {
    if (ignored.contains(folder.id)) continue;
    KADENZA_CO_TRY(const bool complete,
                   co_await file_lists::visit_files(context.documents, folder.id, note, context.deadline()));
    if (!complete) co_return incomplete_list();
  }
  co_return songs;
}

Task<Result<void>> follow_copies(const Context& context, SharedFileList& list,
                                 std::vector<std::string> deleted) {
  Heirs heirs;
  for (const std::string& path : deleted) {
    const KnownFile* file = list->known().find(path);
    const auto heir = file != nullptr && !file->songs.empty() ? heir_of(list->known(), *file) : std::nullopt;
    if (!heir) continue;
    core::LookupRequest lookup;
    lookup.songs = {file->songs.front().song, *heir};
    KADENZA_CO_TRY(const auto found, co_await context.library.lookup(std::move(lookup), context.deadline()));
    const auto& original = found.songs.front();
    if (original && found.songs.back() && (original->missing || core::as_stored(*original).source))
      heirs.emplace(original->id, *heir);
  }
  if (heirs.empty()) co_return Result<void>();
  std::set<std::string> own{list->id()};
  KADENZA_CO_TRY(const auto elsewhere, co_await songs_of_folders(context, std::move(own), false));
  std::erase_if(heirs, [&elsewhere](const auto& heir) { return elsewhere.contains(heir.first); });
  const auto users = enabled_users(context);
  for (const core::Principal& user : users) {
    KADENZA_CO_TRY_VOID(co_await pass_marks(context, user, heirs));
    KADENZA_CO_TRY_VOID(co_await pass_entries(context, user, heirs));
  }
  co_return Result<void>();
}

}  // namespace kadenza::services::folders
