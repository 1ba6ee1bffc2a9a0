// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/merge_playlists.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <unordered_map>
#include <utility>

#include <fmt/format.h>

#include "core/text.hpp"
#include "rules/importing/rule_references.hpp"
#include "rules/ingest/text.hpp"
#include "rules/smart/nsp.hpp"

namespace kadenza::rules::importing {
namespace {

constexpr int kRuleReferenceDepthMax = 8;

struct Insertion {
  std::size_t index = 0;  ///< in the completed playlist
  core::SongId song;
};

/// The songs of `source` that `have` lacks, by index. Each follows the one that it follows in `source`.
std::vector<Insertion> missing_songs(const std::vector<core::SongId>& have,
                                     const std::vector<core::SongId>& source) {
  std::multimap<core::SongId, std::size_t> unused;
  for (std::size_t i = 0; i < have.size(); ++i) unused.emplace(have[i], i);
  std::vector<std::vector<core::SongId>> gaps(have.size() + 1);  // before each song, and at the end
  std::size_t gap = have.size();
  for (const core::SongId& song : source) {
    const auto same = unused.lower_bound(song);
    if (same == unused.end() || same->first != song) {
      gaps[gap].push_back(song);
      continue;
    }
    // The first common song takes those before it along.
    if (unused.size() == have.size()) gaps[same->second].swap(gaps.back());
    gap = same->second + 1;
    unused.erase(same);
  }
  std::vector<Insertion> missing;
  for (std::size_t i = 0; i < gaps.size(); ++i) {
    for (const core::SongId& song : gaps[i]) missing.push_back({i + missing.size(), song});
  }
  return missing;
}

/// Takes the entries that were added in one block, at the first one's index, to their own indexes.
std::vector<core::PlaylistEdit::Move> spread(const std::vector<Insertion>& missing,
                                             const core::Playlist& before, const core::Playlist& after) {
  std::set<std::string_view> old;
  for (const auto& entry : before.entries) old.insert(entry.id);
  std::vector<core::PlaylistEdit::Move> moves;
  std::size_t next = 0;
  for (const auto& entry : after.entries) {
    if (next == missing.size() || old.contains(entry.id) || entry.song.id != missing[next].song) continue;
    if (missing[next].index != missing.front().index + next) moves.push_back({entry.id, missing[next].index});
    ++next;
  }
  std::ranges::reverse(moves);
  return moves;
}

/// `songs` without those that the user removed from the playlist, which has `have`.
std::vector<core::SongId> offer_songs(MergeRun& run, const core::PlaylistId& id,
                                      const std::vector<core::SongId>& have,
                                      const std::vector<core::SongId>& songs) {
  std::unordered_map<core::SongId, std::size_t> present, seen;
  for (const core::SongId& song : have) ++present[song];
  std::vector<core::SongId> kept;
  for (const core::SongId& song : songs) {
    const auto repeat = seen[song]++;
    const bool there = repeat < present[song];
    if (run.offer(fmt::format("entry {} {} {}", id.text(), song.text(), repeat), there) || there)
      kept.push_back(song);
  }
  return kept;
}

core::PlaylistEdit content_of(const SavedPlaylist& saved) {
  core::PlaylistEdit content;
  content.name = saved.name;
  content.comment = saved.comment;
  content.visibility = saved.visibility;
  return content;
}

/// Adds and moves, since replacing the list would undo what others have changed since it was read.
core::Task<core::Result<core::Playlist>> insert_songs(MergeRun& run, const core::Playlist& playlist,
                                                      const std::vector<Insertion>& missing) {
  core::PlaylistEdit adding;
  adding.add_at = missing.front().index;
  for (const auto& one : missing) adding.add.push_back(one.song);
  KADENZA_CO_TRY(auto grown, co_await run.listeners.edit_playlist(run.who, playlist.info.id,
                                                                  std::move(adding), run.deadline()));
  core::PlaylistEdit moving;
  moving.moves = spread(missing, playlist, grown);
  if (moving.moves.empty()) co_return grown;
  co_return co_await run.listeners.edit_playlist(run.who, playlist.info.id, std::move(moving),
                                                 run.deadline());
}

/// As opposed to a failure of the cluster.
bool cannot_express(const core::Error& error) {
  return error.detail.id().starts_with("smart_") &&
         (error.code == core::Errc::kInvalidArgument || error.code == core::Errc::kTooLarge);
}

}  // namespace

core::Task<core::Result<void>> PlaylistMerger::list_own_playlists() {
  if (run_.is_blind()) co_return core::Result<void>();
  KADENZA_CO_TRY_VOID(co_await run_.hold_lease());
  KADENZA_CO_TRY(auto playlists, co_await run_.listeners.playlists(run_.who, run_.deadline()));
  targets_.set_playlists(std::move(playlists));
  co_return run_.require_complete();
}

core::Task<core::Result<void>> PlaylistMerger::merge_ordinary() {
  if (run_.history.playlists().empty()) co_return core::Result<void>();
  songs_.reserve(run_.found.size());
  for (std::size_t i = 0; i < run_.found.size(); ++i) songs_.push_back(run_.song_of(i));
  KADENZA_CO_TRY_VOID(co_await list_own_playlists());
  for (const auto& saved : run_.history.playlists()) {
    if (saved.rules.empty()) {
      KADENZA_CO_TRY_VOID(co_await merge_in_parts(saved));
    } else {
      with_rules_.push_back(saved);
    }
  }
  co_return core::Result<void>();
}

/// The caller settles the result.
core::Task<core::Result<void>> PlaylistMerger::create(const SavedPlaylist& saved, Target target,
                                                      core::PlaylistEdit content) {
  core::Playlist created;
  if (!run_.dry_run) {
    KADENZA_CO_TRY(created, co_await run_.listeners.create_playlist(run_.who, content, run_.deadline()));
  }
  targets_.note(saved, target, created.info.id);
  offer_songs(run_, created.info.id, content.add, content.add);
  co_return core::Result<void>();
}

/// A playlist file does not say that its playlist was renamed or made public in the other program.
core::Task<core::Result<void>> PlaylistMerger::adopt(const SavedPlaylist& saved, core::PlaylistInfo info) {
  core::PlaylistEdit edit;
  if (saved.name != info.name && saved.name != ingest::stem_of(saved.file)) edit.name = saved.name;
  if (info.visibility == core::Visibility::kPrivate && saved.visibility != info.visibility)
    edit.visibility = saved.visibility;
  if (run_.dry_run || (!edit.name && !edit.visibility)) co_return core::Result<void>();
  const auto edited =
      co_await run_.listeners.edit_playlist(run_.who, info.id, std::move(edit), run_.deadline());
  std::size_t unreported = 0;
  co_return run_.settle(edited, saved.name, unreported);
}

/// One with too many songs becomes several. They are cut before matching, so that songs which are found
/// later move no others.
core::Task<core::Result<void>> PlaylistMerger::merge_in_parts(const SavedPlaylist& saved) {
  for (std::size_t first = 0; first == 0 || first < saved.songs.size(); first += core::kPlaylistSongsMax) {
    auto content = content_of(saved);
    if (first > 0) {
      core::truncate_utf8(*content.name, core::kNameBytesMax - 8);
      *content.name += fmt::format(" ({})", first / core::kPlaylistSongsMax + 1);
    }
    for (std::size_t i = first; i < std::min(saved.songs.size(), first + core::kPlaylistSongsMax); ++i) {
      if (const auto song = songs_[saved.songs[i]]) content.add.push_back(*song);
    }
    KADENZA_CO_TRY_VOID(co_await run_.hold_lease());
    const auto target = targets_.claim(saved, *content.name);
    if (target.from_folder) KADENZA_CO_TRY_VOID(co_await adopt(saved, *target.from_folder));
    if (!target.id) {
      const auto created = co_await create(saved, target, content);
      KADENZA_CO_TRY_VOID(run_.settle(created, *content.name, run_.report.playlists));
    } else if (!target.removed) {
      KADENZA_CO_TRY_VOID(co_await complete_playlist(*target.id, std::move(content)));
    }
  }
  co_return core::Result<void>();
}

core::Task<core::Result<void>> PlaylistMerger::complete_playlist(core::PlaylistId id,
                                                                 core::PlaylistEdit content) {
  KADENZA_CO_TRY(const auto playlist, co_await run_.listeners.playlist(run_.who, id, run_.deadline()));
  KADENZA_CO_TRY_VOID(run_.require_complete());
  std::vector<core::SongId> have;
  have.reserve(playlist.entries.size());
  for (const auto& entry : playlist.entries)
    have.push_back(entry.named_is_removed ? entry.song.id : entry.named);
  const auto missing = missing_songs(have, offer_songs(run_, id, have, content.add));
  core::Result<core::Playlist> edited;
  if (!run_.dry_run && !missing.empty()) edited = co_await insert_songs(run_, playlist, missing);
  co_return run_.settle(edited, *content.name, run_.report.playlists, missing.empty() ? 0 : 1);
}

/// In rounds, because rules may refer to another smart playlist. The last round takes those in a cycle.
core::Task<core::Result<void>> PlaylistMerger::merge_smart() {
  if (with_rules_.empty()) co_return core::Result<void>();
  KADENZA_CO_TRY_VOID(co_await list_own_playlists());  // the lease may have expired since
  std::vector<const SavedPlaylist*> waiting;
  waiting.reserve(with_rules_.size());
  for (const auto& saved : with_rules_) waiting.push_back(&saved);
  for (int round = 1; !waiting.empty(); ++round) {
    std::set<std::string> pending;
    for (const auto* saved : waiting) pending.insert(saved->key);
    const auto this_round = std::exchange(waiting, {});
    for (const auto* saved : this_round) {
      bool ready = true;
      const auto rules = replace_playlist_ids(saved->rules, [&](const std::string& key) {
        const auto known = targets_.ids().find(key);
        if (known != targets_.ids().end()) return known->second.text();
        ready = ready && !pending.contains(key);
        return key;
      });
      if (ready || round == kRuleReferenceDepthMax) {
        KADENZA_CO_TRY_VOID(co_await merge_smart_playlist(*saved, rules));
      } else {
        waiting.push_back(saved);
      }
    }
  }
  co_return core::Result<void>();
}

core::Task<core::Result<void>> PlaylistMerger::merge_smart_playlist(SavedPlaylist saved, std::string rules) {
  KADENZA_CO_TRY_VOID(co_await run_.hold_lease());
  const auto target = targets_.claim(saved, saved.name);
  if (target.from_folder) co_return co_await adopt(saved, *target.from_folder);
  if (target.id) co_return core::Result<void>();
  core::Result<void> created;
  if (const auto parsed = smart::parse_nsp(rules)) {
    auto content = content_of(saved);
    content.rules = smart::to_json(parsed->rules);
    created = co_await create(saved, target, std::move(content));
  } else {
    created = std::unexpected(parsed.error());
  }
  if (created || saved.songs.empty() || !cannot_express(created.error()))
    co_return run_.settle(created, saved.name, run_.report.smart_playlists);
  run_.report.skipped.push_back(
      {saved.name,
       core::message("import_rules_left_out",
                     "Only its rules are left out: it becomes an ordinary playlist of its current songs. {}",
                     created.error().detail)});
  saved.rules.clear();
  co_return co_await merge_in_parts(saved);
}

core::Task<core::Result<void>> PlaylistMerger::follow_recreated() {
  const auto recreated = targets_.take_recreated();
  if (recreated.empty()) co_return core::Result<void>();
  for (const auto& [id, smart] : targets_.owned()) {
    if (!smart) continue;
    const auto playlist = co_await run_.listeners.playlist(run_.who, id, run_.deadline());
    if (!playlist) continue;  // deleted meanwhile, or its rules cannot be evaluated
    bool changed = false;
    core::PlaylistEdit edit;
    edit.rules = replace_playlist_ids(playlist->rules, [&](const std::string& old_id) {
      const auto found = recreated.find(old_id);
      changed = changed || found != recreated.end();
      return found == recreated.end() ? old_id : found->second.text();
    });
    if (!changed) continue;
    const auto edited = co_await run_.listeners.edit_playlist(run_.who, id, std::move(edit), run_.deadline());
    std::size_t unreported = 0;
    KADENZA_CO_TRY_VOID(run_.settle(edited, run_.on_behalf ? id.text() : playlist->info.name, unreported));
  }
  co_return core::Result<void>();
}

}  // namespace kadenza::rules::importing
