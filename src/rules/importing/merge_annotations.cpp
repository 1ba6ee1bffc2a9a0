// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/merge_annotations.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include <fmt/format.h>

namespace kadenza::rules::importing {
namespace {

/// Spotify's two histories give one play different times, since one of them has no seconds.
constexpr std::chrono::milliseconds kSameStream = std::chrono::minutes(1);
/// A scrobble has the time at which the song began, and Kadenza's own play that at which it counted.
constexpr std::chrono::milliseconds kScrobbleLead = std::chrono::minutes(5);

std::chrono::year_month month_of(core::WallTime time) {
  const std::chrono::year_month_day date(std::chrono::floor<std::chrono::days>(time));
  return date.year() / date.month();
}

core::Task<core::Result<void>> write_marks(MergeRun& run, std::vector<core::Mark> marks) {
  if (run.dry_run || marks.empty()) co_return core::Result<void>();
  const auto by = run.deadline_for(marks.size());
  co_return co_await run.listeners.mark(run.who, std::move(marks), by);
}

bool has_play(const std::set<core::Play>& plays, const core::SongId& song, core::WallTime from,
              core::WallTime to) {
  const auto near = plays.lower_bound({song, from});
  return near != plays.end() && near->song == song && near->time <= to;
}

/// The plays that the user lacks, as far as their months have room.
std::vector<core::Play> new_plays(MergeRun& run) {
  const auto& entries = run.history.entries();
  if (std::ranges::all_of(entries, [](const Entry& entry) { return entry.plays.empty(); })) return {};
  const auto stored = run.mine->history(0, SIZE_MAX);
  const std::set<core::Play> known(stored.begin(), stored.end());
  std::set<core::Play> added;
  std::map<std::chrono::year_month, std::size_t> per_month;
  for (const core::Play& play : stored) ++per_month[month_of(play.time)];
  // Spotify's files may come with others, of which the first names the source.
  const bool exact = run.source == Source::kKadenza || run.source == Source::kNavidrome;
  const auto tolerance = exact ? std::chrono::milliseconds(0) : kSameStream;
  const bool scrobbled = run.source == Source::kListenBrainz || run.source == Source::kExportify;
  std::vector<core::Play> plays;
  std::size_t over_limit = 0, implausible = 0;
  for (std::size_t i = 0; i < run.found.size(); ++i) {
    const auto song = run.song_of(i);
    if (!song) continue;
    for (const core::WallTime time : entries[i].plays) {
      if (!run.plausible(time)) {
        ++implausible;
        continue;
      }
      if (has_play(known, *song, time - tolerance, time + (scrobbled ? kScrobbleLead : tolerance)) ||
          has_play(added, *song, time - tolerance, time + tolerance))
        continue;
      if (++per_month[month_of(time)] > core::kPlaysPerMonthMax) {
        ++over_limit;
        continue;
      }
      added.insert(plays.emplace_back(core::Play{*song, time}));
    }
  }
  if (implausible > 0) {
    run.report.skipped.push_back(
        {core::message("import_part_plays", "Plays"),
         core::message("import_plays_implausible",
                       "Those dated before 1990 or in the future were left out ({}).", implausible)});
  }
  if (over_limit > 0) {
    run.report.skipped.push_back(
        {core::message("import_part_plays", "Plays"),
         core::message("import_plays_over_limit", "{} were left out, because a month holds at most {} plays.",
                       over_limit, core::kPlaysPerMonthMax)});
  }
  std::ranges::sort(plays, {}, &core::Play::time);
  return plays;
}

}  // namespace

core::Task<core::Result<void>> merge_stars(MergeRun& run) {
  std::vector<core::Mark> marks;
  std::unordered_set<core::Digest> seen;
  for (std::size_t i = 0; i < run.found.size(); ++i) {
    const Entry& entry = run.history.entries()[i];
    const auto& id = run.found[i].id;
    if (!id || !entry.starred || !seen.insert(*id).second) continue;
    const core::ItemRef item{entry.kind, *id};
    if (run.offer("star " + id->text(), run.mine->of(item).starred.has_value()))
      marks.push_back({item, true, std::nullopt, entry.starred_at});
  }
  const auto count = marks.size();
  const auto written = co_await write_marks(run, std::move(marks));
  co_return run.settle(written, core::message("import_part_stars", "Stars"), run.report.stars, count);
}

core::Task<core::Result<void>> merge_ratings(MergeRun& run) {
  std::vector<core::Mark> marks;
  std::unordered_set<core::Digest> seen;
  std::map<Journal::Key, core::Digest> changed;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < run.found.size(); ++i) {
    const Entry& entry = run.history.entries()[i];
    const auto& id = run.found[i].id;
    if (!id || entry.rating == 0 || !seen.insert(*id).second) continue;
    const core::ItemRef item{entry.kind, *id};
    const auto own = run.mine->of(item).rating;
    bool wanted = run.offer("rating " + id->text(), own > 0);
    const auto key = journal_key(fmt::format("rated {} {}", to_string(run.source), id->text()));
    const auto known = run.earlier.targets.find(key);
    const int last = known != run.earlier.targets.end() ? known->second.bytes[0] : 0;
    if (last != entry.rating && run.source != Source::kKadenza) {
      changed[key].bytes[0] = entry.rating;
      wanted = wanted || (own > 0 && own == last);
      if (!wanted && own > 0 && own != entry.rating) ++kept;
    }
    if (wanted) marks.push_back({item, std::nullopt, entry.rating, std::nullopt});
  }
  const auto name = core::message("import_part_ratings", "Ratings");
  if (kept > 0 && !run.on_behalf) {
    run.report.skipped.push_back(
        {name, core::message("import_ratings_kept",
                             "Some differ from your ratings in Kadenza ({}). Yours were kept.", kept)});
  }
  const auto count = marks.size();
  const auto written = co_await write_marks(run, std::move(marks));
  if (written) run.noted.targets.merge(changed);
  co_return run.settle(written, name, run.report.ratings, count);
}

core::Task<core::Result<void>> merge_plays(MergeRun& run) {
  auto plays = new_plays(run);
  const auto count = plays.size();
  core::Result<void> written;
  if (!run.dry_run && count > 0)
    written = co_await run.listeners.add_plays(run.who, std::move(plays), run.deadline_for(count));
  co_return run.settle(written, core::message("import_part_plays", "Plays"), run.report.plays, count);
}

/// Those that would change something. Duplicates in the source that are one song here add up.
std::vector<core::BaseCount> new_counts(const MergeRun& run) {
  std::unordered_map<core::SongId, core::BaseCount> by_song;
  for (std::size_t i = 0; i < run.found.size(); ++i) {
    const Entry& entry = run.history.entries()[i];
    const auto song = run.song_of(i);
    if (!song || entry.play_count == 0) continue;
    std::set<core::WallTime> singles;
    for (const core::WallTime time : entry.plays) {
      if (run.plausible(time)) singles.insert(time);
    }
    const auto total = std::min(entry.play_count, core::kBasePlaysMax);
    const auto included = entry.included_plays.value_or(static_cast<std::uint32_t>(singles.size()));
    core::BaseCount& count = by_song[*song];
    count.song = *song;
    count.plays = std::min(count.plays + total, core::kBasePlaysMax);
    count.included = std::min(count.included + std::min(included, total), count.plays);
    count.last_played = std::max(count.last_played, run.plausible(entry.last_played));
  }
  std::vector<core::BaseCount> counts;
  for (const auto& [song, count] : by_song) {
    const auto old = run.mine->base_count(song);
    if (old.merged(count) != old) counts.push_back(count);
  }
  return counts;
}

core::Task<core::Result<void>> merge_counts(MergeRun& run, std::vector<core::BaseCount> counts) {
  const auto count = counts.size();
  if (count == 0) co_return core::Result<void>();
  core::Result<void> written;
  if (!run.dry_run)
    written = co_await run.listeners.add_base_counts(run.who, std::move(counts), run.deadline_for(count));
  co_return run.settle(written, core::message("import_part_counts", "Play counts"), run.report.play_counts,
                       count);
}

/// In the library's order. In any other, each transaction would rewrite pages all over the database.
std::vector<core::DateAdded> dates_added(const MergeRun& run) {
  std::vector<std::size_t> order(run.found.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::stable_sort(order, {}, [&run](std::size_t i) { return run.found[i].position; });
  std::vector<core::DateAdded> dates;
  for (const std::size_t i : order) {
    const auto song = run.song_of(i);
    const auto date = run.plausible(run.history.entries()[i].added);
    if (song && date && !run.found[i].other_release) dates.push_back({*song, *date});
  }
  return dates;
}

core::Task<core::Result<void>> merge_dates(MergeRun& run, std::vector<core::DateAdded> dates) {
  core::SongEditor* editor = run.matcher.library().editor();
  if (dates.empty() || editor == nullptr || run.who.role == core::Role::kListener)
    co_return core::Result<void>();
  const auto by = run.deadline_for(dates.size());
  const auto changed = co_await editor->set_dates_added(std::move(dates), run.who, run.dry_run, by);
  co_return run.settle(changed, core::message("import_part_dates", "Dates added"), run.report.dates_added,
                       changed.value_or(0));
}

}  // namespace kadenza::rules::importing
