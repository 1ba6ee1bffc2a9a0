// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/smart_playlists.hpp"

#include <algorithm>

#include "core/blocking.hpp"
#include "rules/smart/nsp.hpp"
#include "services/listeners/deleted_playlists.hpp"
#include "services/listeners/playlist_document.hpp"

namespace kadenza::services::listeners {
namespace {

using core::Result;
using core::Task;

constexpr std::size_t kSongChangesPerRead = 2'000;

bool needs_annotations(const rules::smart::Rules& rules) {
  const auto needs = [](const rules::smart::Field* field) {
    return field != nullptr && field->is_annotation();
  };
  bool any = std::ranges::any_of(rules.sort, needs, &rules::smart::SortKey::field);
  rules.root.visit([&](const rules::smart::Rule& rule) { any |= needs(rule.field); });
  return any;
}

std::unexpected<core::Error> reference_cycle() {
  return core::fail(
      core::Errc::kInvalidArgument,
      core::message("smart_playlist_cycle",
                    "These playlists refer to each other in a circle. Remove one of the rules."));
}

std::unexpected<core::Error> too_many_references() {
  return core::fail(
      core::Errc::kTooLarge,
      core::message("smart_references_too_many",
                    "A smart playlist may depend on {} playlists, {} levels deep. Refer to fewer.",
                    rules::smart::kPlaylistReferencesMax, rules::smart::kPlaylistDepthMax));
}

}  // namespace

Task<Result<SmartPlaylists::Evaluation>> SmartPlaylists::evaluate(Request request, core::Deadline deadline) {
  Walk walk;
  walk.strict = request.strict;
  KADENZA_CO_TRY(walk.groups, co_await library_.groups(deadline));
  if (!request.grouped) walk.groups = walk.groups->ungrouped();
  walk.deadline = deadline;
  walk.now = clock_.wall_now();
  walk.path.push_back(request.id);
  Evaluation evaluation;
  KADENZA_CO_TRY(evaluation.selection,
                 co_await select(std::move(request.owner), std::move(request.rules), walk));
  evaluation.complete = walk.complete;
  co_return evaluation;
}

Task<Result<SmartSelection>> SmartPlaylists::select(core::Principal owner, std::string json, Walk& walk) {
  KADENZA_CO_TRY(const auto file, rules::smart::parse_nsp(json));
  SmartInput input;
  input.owner = owner.key();
  input.now = walk.now;
  input.groups = walk.groups;
  input.as_set = walk.path.size() > 1;
  file.rules.root.visit([&input](const rules::smart::Rule& rule) {
    if (rule.op == rules::smart::Operator::kInPlaylist || rule.op == rules::smart::Operator::kNotInPlaylist)
      input.playlists.try_emplace(rule.playlist);
  });
  for (auto& referenced : input.playlists) {
    KADENZA_CO_TRY(const auto songs, co_await referenced_songs(owner, referenced.first, walk));
    referenced.second.insert(songs.begin(), songs.end());
    for (const auto& song : songs) {
      for (const auto& copy : walk.groups->copies_of(core::ItemRef::of(song)))
        referenced.second.insert({copy.id.bytes});
    }
  }
  if (needs_annotations(file.rules)) {
    KADENZA_CO_TRY(auto current, co_await annotations_.current(owner, false, walk.deadline));
    input.annotations = core::across_groups(std::move(current.snapshot), walk.groups);
    walk.complete &= current.complete;
  }
  co_return co_await run(file.rules, input, walk.deadline);
}

Task<Result<std::vector<core::SongId>>> SmartPlaylists::referenced_songs(core::Principal reader,
                                                                         core::PlaylistId id, Walk& walk) {
  const bool cyclic = std::ranges::contains(walk.path, std::optional(id));
  if (cyclic || walk.path.size() > rules::smart::kPlaylistDepthMax ||
      ++walk.references > rules::smart::kPlaylistReferencesMax) {
    if (walk.strict) co_return cyclic ? reference_cycle() : too_many_references();
    co_return std::vector<core::SongId>();
  }
  KADENZA_CO_TRY(const auto known,
                 co_await documents_.read(playlist_document(id), walk.deadline, reader.receipt));
  walk.complete &= known.complete;
  if (known->removed) {
    const auto restored = co_await restored_playlist(documents_, id, walk.deadline);
    if (restored) co_return co_await referenced_songs(reader, *restored, walk);
  }
  const auto header = playlist_header(*known);
  if (!header && !known.complete && !known->removed) co_return unproven();
  if (!header || !may_read(*header, reader)) co_return std::vector<core::SongId>();
  const auto* rules = playlist_rules(*known);
  if (rules == nullptr) co_return playlist_songs(*known);
  walk.path.emplace_back(id);
  auto owner = playlist_owner(*header, reader.receipt);
  KADENZA_CO_TRY(auto selection, co_await select(std::move(owner), *rules, walk));
  walk.path.pop_back();
  co_return std::move(selection.songs);
}

Task<Result<SmartSelection>> SmartPlaylists::run(const rules::smart::Rules& rules, const SmartInput& input,
                                                 core::Deadline deadline) {
  const auto turn = co_await turn_.acquire(deadline - clock_.now());
  if (!turn) {
    co_return core::fail(
        core::Errc::kUnavailable,
        core::message("smart_playlists_busy",
                      "The node is busy with other smart playlists. Try again in a moment."));
  }
  columns_.prepare(rules);
  // What a request has read before its deadline stays, so a retry continues from there.
  for (bool more = true; more;) {
    KADENZA_CO_TRY(const auto changes,
                   co_await library_.song_changes(columns_.last_change(), kSongChangesPerRead, deadline));
    const std::function<void()> apply = [&] { columns_.apply(changes); };
    co_await compute(apply);
    more = changes.written.size() == kSongChangesPerRead;
  }
  SmartSelection selection;
  const std::function<void()> choose = [&] { selection = select_songs(columns_, rules, input); };
  co_await compute(choose);
  co_return selection;
}

Task<void> SmartPlaylists::compute(const std::function<void()>& work) {
  if (blocking_) {
    co_await core::run_on(blocking_, work);
  } else {
    work();
  }
}

}  // namespace kadenza::services::listeners
