// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/merge.hpp"

#include <memory>
#include <set>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "rules/importing/merge_annotations.hpp"
#include "rules/importing/merge_matches.hpp"
#include "rules/importing/merge_playlists.hpp"

namespace kadenza::rules::importing {
namespace {

class NoAnnotations final : public core::Annotations {
 public:
  core::Annotation of(const core::ItemRef&) const override { return {}; }
  std::vector<core::AnnotatedItem> all() const override { return {}; }
  std::vector<core::Play> history(std::size_t, std::size_t) const override { return {}; }
  std::size_t play_count() const override { return 0; }
  core::BaseCount base_count(const core::SongId& song) const override { return {song}; }
};

core::Task<core::Result<void>> merge_bookmarks(MergeRun& run) {
  if (run.history.bookmarks().empty()) co_return core::Result<void>();
  std::vector<core::Bookmark> existing;
  if (!run.is_blind()) {
    KADENZA_CO_TRY(existing, co_await run.listeners.bookmarks(run.who, run.deadline()));
  }
  KADENZA_CO_TRY_VOID(run.require_complete());
  std::unordered_set<core::SongId> marked, seen;
  for (const core::Bookmark& bookmark : existing) marked.insert(bookmark.song);
  std::vector<core::Bookmark> bookmarks;
  for (const auto& saved : run.history.bookmarks()) {
    const auto song = run.song_of(saved.song);
    if (song && seen.insert(*song).second && run.offer("bookmark " + song->text(), marked.contains(*song)))
      bookmarks.push_back({*song, saved.position, saved.comment, {}, {}});
  }
  const auto count = bookmarks.size();
  core::Result<void> written;
  if (!run.dry_run && count > 0)
    written = co_await run.listeners.save_bookmarks(run.who, std::move(bookmarks), run.deadline());
  co_return run.settle(written, core::message("import_part_bookmarks", "Bookmarks"), run.report.bookmarks,
                       count);
}

core::Task<core::Result<void>> merge_queue(MergeRun& run) {
  if (run.history.queue.songs.empty() || run.dry_run) co_return core::Result<void>();
  KADENZA_CO_TRY(const auto existing, co_await run.listeners.queue(run.who, run.deadline()));
  KADENZA_CO_TRY_VOID(run.require_complete());
  if (!existing.songs.empty()) co_return core::Result<void>();
  std::unordered_map<core::SongId, core::SongId> matches;
  for (std::size_t i = 0; i < run.found.size(); ++i) {
    const auto& id = run.history.entries()[i].id;
    if (const auto song = run.song_of(i); song && id) matches.emplace(core::SongId{id->bytes}, *song);
  }
  auto queue = run.history.queue;
  for (core::SongId& song : queue.songs) {
    if (const auto match = matches.find(song); match != matches.end()) song = match->second;
  }
  co_return co_await run.listeners.save_queue(run.who, std::move(queue), run.deadline());
}

core::Task<core::Result<void>> merge_stations(MergeRun& run) {
  if (run.history.stations().empty()) co_return core::Result<void>();
  KADENZA_CO_TRY(const auto existing, co_await run.listeners.radio_stations(run.deadline()));
  std::set<std::string> urls, seen;
  for (const auto& station : existing) urls.insert(station.stream_url);
  for (const auto& station : run.history.stations()) {
    if (!seen.insert(station.stream_url).second) continue;
    const bool wanted = run.offer("station " + station.stream_url, urls.contains(station.stream_url));
    core::Result<core::RadioStation> saved;
    if (!run.dry_run && wanted)
      saved = co_await run.listeners.save_radio_station(run.who, station, run.deadline());
    KADENZA_CO_TRY_VOID(run.settle(saved, station.name, run.report.radio_stations, wanted ? 1 : 0));
  }
  co_return core::Result<void>();
}

/// After the writes, because the journal must not list what a failed import never added.
core::Task<core::Result<void>> write_journal(MergeRun& run, Journal& journal, PlaylistMerger& playlists) {
  auto records = std::exchange(run.noted, {});
  if (run.dry_run) co_return core::Result<void>();
  KADENZA_CO_TRY_VOID(co_await playlists.follow_recreated());  // before the journal forgets their old ids
  const auto by = run.deadline_for(records.items.size());
  const auto written = co_await journal.extend_journal(run.who, std::move(records), by);
  std::size_t unreported = 0;
  co_return run.settle(written, core::message("import_part_journal", "Import journal"), unreported);
}

/// A run that writes empties `history`, which is its own, on the way.
core::Task<core::Result<void>> merge_all(MergeRun& run, History& history, Journal& journal,
                                         const Choices& choices) {
  KADENZA_CO_TRY_VOID(co_await run.hold_lease());
  run.report.skipped = history.skipped;
  if (run.is_blind()) {
    run.mine = std::make_shared<NoAnnotations>();
  } else {
    KADENZA_CO_TRY(run.mine, co_await run.listeners.current_annotations(run.who, true, run.deadline()));
    KADENZA_CO_TRY(run.earlier, co_await journal.read_journal(run.who, run.deadline()));
  }
  KADENZA_CO_TRY(const auto better, co_await settle_matches(run, choices));
  PlaylistMerger playlists(run);
  KADENZA_CO_TRY_VOID(co_await merge_stars(run));
  KADENZA_CO_TRY_VOID(co_await merge_ratings(run));
  KADENZA_CO_TRY_VOID(co_await write_journal(run, journal, playlists));
  KADENZA_CO_TRY_VOID(co_await merge_plays(run));
  KADENZA_CO_TRY_VOID(co_await playlists.merge_ordinary());
  KADENZA_CO_TRY_VOID(co_await merge_bookmarks(run));
  KADENZA_CO_TRY_VOID(co_await merge_queue(run));
  if (run.who.role == core::Role::kAdmin) KADENZA_CO_TRY_VOID(co_await merge_stations(run));
  KADENZA_CO_TRY_VOID(co_await write_journal(run, journal, playlists));
  // Counts and dates may cover the whole library, so the entries make room for writing them.
  auto counts = new_counts(run);
  for (const auto& [index, found] : better) run.found[index] = found;
  auto dates = dates_added(run);
  if (!run.dry_run) history = History();
  run.found = std::vector<Found>();
  KADENZA_CO_TRY_VOID(co_await merge_counts(run, std::move(counts)));
  KADENZA_CO_TRY_VOID(co_await merge_dates(run, std::move(dates)));
  KADENZA_CO_TRY_VOID(co_await playlists.merge_smart());
  if (run.left_removed > 0 && !run.on_behalf) {
    run.report.skipped.push_back(
        {core::message("import_part_removed", "Items that you removed"),
         core::message("import_left_removed",
                       "An earlier import added them ({}). “kadenza import --restore” adds them again.",
                       run.left_removed)});
  }
  co_return co_await write_journal(run, journal, playlists);
}

}  // namespace

core::Task<core::Result<Report>> merge(History history, Matcher& matcher, core::Listeners& listeners,
                                       Journal& journal, MergeRequest request) {
  Lease lease(journal, request.who, request.clock, request.timers);
  const auto start = [&](bool dry_run, std::vector<Found> matches) {
    return MergeRun{history,
                    matcher,
                    listeners,
                    lease,
                    history.source,
                    request.who,
                    request.clock.wall_now(),
                    dry_run,
                    request.restore,
                    request.on_behalf,
                    std::move(matches)};
  };
  KADENZA_CO_TRY(auto found, co_await matcher.find_all(history));
  std::optional<Report> blind;
  if (request.on_behalf && !request.dry_run) {
    auto preview = start(true, found);
    KADENZA_CO_TRY_VOID(co_await merge_all(preview, history, journal, request.choices));
    blind = std::move(preview.report);
  }
  auto run = start(request.dry_run, std::move(found));
  const auto merged = co_await merge_all(run, history, journal, request.choices);
  co_await lease.release();
  KADENZA_CO_TRY_VOID(merged);
  if (!blind) co_return std::move(run.report);
  blind->skipped = std::move(run.report.skipped);
  co_return std::move(*blind);
}

}  // namespace kadenza::rules::importing
