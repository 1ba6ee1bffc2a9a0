// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/importing/merge.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include <fmt/format.h>

#include "core/importing/rule_references.hpp"
#include "core/smart/nsp.hpp"
#include "core/song_editor.hpp"

namespace kadenza::core::importing {
namespace {

/// Listeners refuses earlier plays: they come from unset clocks.
constexpr WallTime kEarliestTime{std::chrono::sys_days(std::chrono::year(1990) / 1 / 1)};
/// Spotify's two histories give one play different times, since one of them has no seconds.
constexpr std::chrono::milliseconds kSameStream = std::chrono::minutes(1);
/// Written under the deadline of one step.
constexpr std::size_t kItemsPerStep = 10'000;
constexpr std::size_t kLabelBytesMax = 200;
constexpr int kRuleReferenceDepthMax = 8;

std::chrono::year_month month_of(WallTime time) {
  const std::chrono::year_month_day date(std::chrono::floor<std::chrono::days>(time));
  return date.year() / date.month();
}

std::string short_label(std::string label) {
  shorten(label, kLabelBytesMax);
  return label;
}

/// `have` in its own order. Each song that it lacks follows the one that it follows in `source`.
std::vector<SongId> with_missing_songs(const std::vector<SongId>& have, const std::vector<SongId>& source) {
  std::multimap<SongId, std::size_t> unused;
  for (std::size_t i = 0; i < have.size(); ++i) unused.emplace(have[i], i);
  std::vector<std::vector<SongId>> gaps(have.size() + 1);  // before each song, and at the end
  std::size_t gap = have.size();
  for (const SongId& song : source) {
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
  std::vector<SongId> songs;
  for (std::size_t i = 0; i < gaps.size(); ++i) {
    songs.insert(songs.end(), gaps[i].begin(), gaps[i].end());
    if (i < have.size()) songs.push_back(have[i]);
  }
  return songs;
}

class Merger {
 public:
  Merger(const History& history, Matcher& matcher, Listeners& listeners, MergeRequest request)
      : history_(history),
        matcher_(matcher),
        listeners_(listeners),
        who_(std::move(request.who)),
        now_(request.now),
        dry_run_(request.dry_run) {}

  Task<Result<Report>> run() {
    KADENZA_CO_TRY(mine_, co_await listeners_.current_annotations(who_, true, deadline()));
    KADENZA_CO_TRY(found_, co_await matcher_.find_all(history_));
    KADENZA_CO_TRY_VOID(co_await report_matches());
    KADENZA_CO_TRY_VOID(co_await merge_marks());
    KADENZA_CO_TRY_VOID(co_await merge_plays());
    KADENZA_CO_TRY_VOID(co_await merge_counts());
    KADENZA_CO_TRY_VOID(co_await merge_dates());
    KADENZA_CO_TRY_VOID(co_await merge_playlists());
    KADENZA_CO_TRY_VOID(co_await merge_bookmarks());
    KADENZA_CO_TRY_VOID(co_await merge_queue());
    if (who_.role == Role::kAdmin) KADENZA_CO_TRY_VOID(co_await merge_stations());
    co_return std::move(report_);
  }

 private:
  Deadline deadline() const { return matcher_.deadline(); }
  /// For one call that writes so many items.
  Deadline deadline_for(std::size_t items) const {
    return deadline() + std::chrono::seconds(30) * static_cast<std::int64_t>(items / kItemsPerStep);
  }

  std::optional<SongId> song_of(std::size_t index) const {
    if (!found_[index].id || history_.entries()[index].kind != ItemKind::kSong) return std::nullopt;
    return SongId{found_[index].id->bytes};
  }

  std::optional<WallTime> plausible(std::optional<WallTime> time) const {
    return time && *time >= kEarliestTime && *time <= now_ ? time : std::nullopt;
  }

  Result<void> require_complete() const {
    if (!who_.receipt.stale()) return {};
    return fail(Errc::kUnavailable,
                core::message("personal_data_unavailable",
                              "Too few nodes are online to read all of your data. Try again later."));
  }

  /// What only this part fails for is reported, and the import goes on. Otherwise `counter` grows by `count`.
  template <class T>
  Result<void> settle(const Result<T>& written, Message name, std::size_t& counter, std::size_t count = 1) {
    if (written) {
      counter += count;
      return {};
    }
    const Error& error = written.error();
    if (error.code != Errc::kInvalidArgument && error.code != Errc::kTooLarge &&
        error.code != Errc::kConflict && error.detail.id() != "smart_playlists_need_upgrade")
      return std::unexpected(error);
    report_.skipped.push_back({std::move(name), error.detail});
    return {};
  }

  /// The entries that the user would miss.
  std::vector<bool> wanted_entries() const {
    const std::unordered_set<SongId> queued(history_.queue.songs.begin(), history_.queue.songs.end());
    std::vector<bool> wanted;
    for (const Entry& entry : history_.entries()) {
      // Kadenza's export lists the whole library for its dates.
      const bool song =
          entry.kind == ItemKind::kSong && (history_.source != Source::kKadenza || !entry.added);
      wanted.push_back(song || entry.is_annotated() || (entry.id && queued.contains({entry.id->bytes})));
    }
    for (const auto& playlist : history_.playlists()) {
      for (const EntryIndex song : playlist.songs) wanted[song] = true;
    }
    for (const auto& bookmark : history_.bookmarks()) wanted[bookmark.song] = true;
    return wanted;
  }

  Task<Result<void>> report_matches() {
    const auto wanted = wanted_entries();
    std::vector<ItemRef> candidates;
    for (std::size_t i = 0; i < found_.size(); ++i) {
      const Entry& entry = history_.entries()[i];
      const Found& found = found_[i];
      if (found.wants_hash) report_.hash_wanted.push_back(static_cast<EntryIndex>(i));
      if (!found.id && !wanted[i]) continue;
      if (entry.kind == ItemKind::kSong) {
        ++report_.tracks;
        report_.matched += found.id ? 1U : 0U;
      }
      if (found.id) continue;
      if (found.candidates.empty()) {
        if (report_.unmatched.size() < kListedMax) report_.unmatched.push_back(short_label(entry.label()));
      } else if (report_.ambiguous.size() < kListedMax) {
        const auto name =
            entry.album.empty() ? entry.label() : fmt::format("{} ({})", entry.label(), entry.album);
        report_.ambiguous.push_back({short_label(name), std::vector<std::string>(found.candidates.size())});
        for (const Digest& id : found.candidates) candidates.push_back({entry.kind, id});
      }
    }
    KADENZA_CO_TRY(auto labels, co_await matcher_.labels(std::move(candidates)));
    auto label = labels.begin();
    for (auto& ambiguous : report_.ambiguous) {
      for (auto& candidate : ambiguous.candidates) candidate = short_label(std::move(*label++));
    }
    co_return Result<void>();
  }

  /// Apart, so that a limit of one does not refuse the other.
  Task<Result<void>> merge_marks() {
    std::vector<Mark> stars, ratings;
    std::unordered_set<Digest> starred, rated;
    for (std::size_t i = 0; i < found_.size(); ++i) {
      const Entry& entry = history_.entries()[i];
      if (!found_[i].id || (!entry.starred && entry.rating == 0)) continue;
      const ItemRef item{entry.kind, *found_[i].id};
      const auto own = mine_->of(item);
      if (entry.starred && !own.starred && starred.insert(item.id).second)
        stars.push_back({item, true, std::nullopt, entry.starred_at});
      if (entry.rating > 0 && own.rating == 0 && rated.insert(item.id).second)
        ratings.push_back({item, std::nullopt, entry.rating, std::nullopt});
    }
    const auto of_stars = core::message("import_part_stars", "Stars");
    const auto of_ratings = core::message("import_part_ratings", "Ratings");
    KADENZA_CO_TRY_VOID(co_await write_marks(std::move(stars), of_stars, report_.stars));
    co_return co_await write_marks(std::move(ratings), of_ratings, report_.ratings);
  }

  Task<Result<void>> write_marks(std::vector<Mark> marks, Message name, std::size_t& counter) {
    const auto count = marks.size();
    Result<void> written;
    if (!dry_run_ && count > 0)
      written = co_await listeners_.mark(who_, std::move(marks), deadline_for(count));
    co_return settle(written, std::move(name), counter, count);
  }

  /// The plays that the user lacks, as far as their months have room.
  std::vector<Play> new_plays() {
    const auto& entries = history_.entries();
    if (std::ranges::all_of(entries, [](const Entry& entry) { return entry.plays.empty(); })) return {};
    const auto stored = mine_->history(0, SIZE_MAX);
    std::set<Play> known(stored.begin(), stored.end());
    std::map<std::chrono::year_month, std::size_t> per_month;
    for (const Play& play : stored) ++per_month[month_of(play.time)];
    // Spotify's files may come with others, of which the first names the source.
    const bool exact = history_.source == Source::kKadenza || history_.source == Source::kNavidrome;
    const auto tolerance = exact ? std::chrono::milliseconds(0) : kSameStream;
    std::vector<Play> plays;
    std::size_t over_limit = 0;
    for (std::size_t i = 0; i < found_.size(); ++i) {
      const auto song = song_of(i);
      if (!song) continue;
      for (const WallTime time : entries[i].plays) {
        if (!plausible(time)) continue;
        const auto near = known.lower_bound({*song, time - tolerance});
        if (near != known.end() && near->song == *song && near->time <= time + tolerance) continue;
        if (++per_month[month_of(time)] > kPlaysPerMonthMax) {
          ++over_limit;
          continue;
        }
        known.insert(plays.emplace_back(Play{*song, time}));
      }
    }
    if (over_limit > 0) {
      report_.skipped.push_back({core::message("import_part_plays", "Plays"),
                                 core::message("import_plays_over_limit",
                                               "{} were left out, because a month holds at most {} plays.",
                                               over_limit, kPlaysPerMonthMax)});
    }
    std::ranges::sort(plays, {}, &Play::time);
    return plays;
  }

  Task<Result<void>> merge_plays() {
    auto plays = new_plays();
    const auto count = plays.size();
    Result<void> written;
    if (!dry_run_ && count > 0)
      written = co_await listeners_.add_plays(who_, std::move(plays), deadline_for(count));
    co_return settle(written, core::message("import_part_plays", "Plays"), report_.plays, count);
  }

  /// Those that would change something. Duplicates in the source that are one song here add up.
  std::vector<BaseCount> new_counts() const {
    std::unordered_map<SongId, BaseCount> by_song;
    for (std::size_t i = 0; i < found_.size(); ++i) {
      const Entry& entry = history_.entries()[i];
      const auto song = song_of(i);
      if (!song || entry.play_count == 0) continue;
      std::set<WallTime> singles;
      for (const WallTime time : entry.plays) {
        if (plausible(time)) singles.insert(time);
      }
      const auto total = std::min(entry.play_count, kBasePlaysMax);
      const auto included = entry.included_plays.value_or(static_cast<std::uint32_t>(singles.size()));
      BaseCount& count = by_song[*song];
      count.song = *song;
      count.plays = std::min(count.plays + total, kBasePlaysMax);
      count.included = std::min(count.included + std::min(included, total), count.plays);
      count.last_played = std::max(count.last_played, plausible(entry.last_played));
    }
    std::vector<BaseCount> counts;
    for (const auto& [song, count] : by_song) {
      const auto old = mine_->base_count(song);
      if (old.merged(count) != old) counts.push_back(count);
    }
    return counts;
  }

  Task<Result<void>> merge_counts() {
    auto counts = new_counts();
    const auto count = counts.size();
    if (count == 0) co_return Result<void>();
    if (dry_run_) counts.clear();  // an empty list still checks the feature level
    const auto written = co_await listeners_.add_base_counts(who_, std::move(counts), deadline_for(count));
    co_return settle(written, core::message("import_part_counts", "Play counts"), report_.play_counts, count);
  }

  Task<Result<void>> merge_dates() {
    std::vector<DateAdded> dates;
    std::unordered_map<SongId, std::size_t> positions;
    for (std::size_t i = 0; i < found_.size(); ++i) {
      const auto song = song_of(i);
      const auto date = plausible(history_.entries()[i].added);
      if (!song || !date || found_[i].other_release) continue;
      const auto [position, is_new] = positions.emplace(*song, dates.size());
      if (is_new) dates.push_back({*song, *date});
      dates[position->second].date = std::min(dates[position->second].date, *date);
    }
    SongEditor* editor = matcher_.library().editor();
    if (dates.empty() || editor == nullptr || who_.role == Role::kListener) co_return Result<void>();
    const auto by = deadline_for(dates.size());
    const auto changed = co_await editor->set_dates_added(std::move(dates), who_, dry_run_, by);
    co_return settle(changed, core::message("import_part_dates", "Dates added"), report_.dates_added,
                     changed.value_or(0));
  }

  Task<Result<void>> merge_playlists() {
    if (history_.playlists().empty()) co_return Result<void>();
    KADENZA_CO_TRY(unclaimed_, co_await listeners_.playlists(who_, deadline()));
    KADENZA_CO_TRY_VOID(require_complete());
    std::erase_if(unclaimed_, [](const auto& info) { return !info.owned; });
    // Playlists of one name were created in the order of the file.
    std::ranges::stable_sort(unclaimed_, {}, &PlaylistInfo::created);
    std::vector<const SavedPlaylist*> with_rules;
    for (const auto& saved : history_.playlists()) {
      if (saved.rules.empty()) {
        KADENZA_CO_TRY_VOID(co_await merge_in_parts(saved));
      } else {
        with_rules.push_back(&saved);
      }
    }
    co_return co_await merge_smart_playlists(std::move(with_rules));
  }

  /// The user's playlist of that name and kind. Each stands for one playlist of the source.
  std::optional<PlaylistId> claim(const std::string& name, bool has_rules) {
    const auto same = std::ranges::find_if(
        unclaimed_, [&](const PlaylistInfo& info) { return info.name == name && info.smart == has_rules; });
    if (same == unclaimed_.end()) return std::nullopt;
    const PlaylistId id = same->id;
    unclaimed_.erase(same);
    return id;
  }

  static PlaylistEdit content_of(const SavedPlaylist& saved) {
    PlaylistEdit content;
    content.name = saved.name;
    content.comment = saved.comment;
    content.visibility = saved.visibility;
    return content;
  }

  Task<Result<void>> create(std::string key, PlaylistEdit content, std::size_t& counter) {
    const std::string name = *content.name;
    Result<Playlist> created;
    if (!dry_run_) created = co_await listeners_.create_playlist(who_, std::move(content), deadline());
    if (created) playlist_ids_.emplace(std::move(key), created->info.id);
    co_return settle(created, name, counter);
  }

  /// One with too many songs becomes several. They are cut before matching, so that songs which are found
  /// later move no others.
  Task<Result<void>> merge_in_parts(const SavedPlaylist& saved) {
    for (std::size_t first = 0; first == 0 || first < saved.songs.size(); first += kPlaylistSongsMax) {
      auto content = content_of(saved);
      if (first > 0) {
        shorten(*content.name, kNameBytesMax - 8);
        *content.name += fmt::format(" ({})", first / kPlaylistSongsMax + 1);
      }
      for (std::size_t i = first; i < std::min(saved.songs.size(), first + kPlaylistSongsMax); ++i) {
        if (const auto song = song_of(saved.songs[i])) content.add.push_back(*song);
      }
      if (const auto same = claim(*content.name, false)) {
        playlist_ids_.emplace(saved.key, *same);
        KADENZA_CO_TRY_VOID(co_await complete_playlist(*same, std::move(content.add)));
      } else {
        KADENZA_CO_TRY_VOID(co_await create(saved.key, std::move(content), report_.playlists));
      }
    }
    co_return Result<void>();
  }

  Task<Result<void>> complete_playlist(PlaylistId id, std::vector<SongId> songs) {
    KADENZA_CO_TRY(const auto playlist, co_await listeners_.playlist(who_, id, deadline()));
    KADENZA_CO_TRY_VOID(require_complete());
    std::vector<SongId> have;
    have.reserve(playlist.entries.size());
    for (const auto& entry : playlist.entries) have.push_back(entry.song.id);
    songs = with_missing_songs(have, songs);
    if (songs.size() == have.size()) co_return Result<void>();
    PlaylistEdit edit;
    edit.replace = std::move(songs);
    Result<Playlist> edited;
    if (!dry_run_) edited = co_await listeners_.edit_playlist(who_, id, std::move(edit), deadline());
    co_return settle(edited, playlist.info.name, report_.playlists);
  }

  /// In rounds, because rules may refer to another smart playlist. The last round takes those in a cycle.
  Task<Result<void>> merge_smart_playlists(std::vector<const SavedPlaylist*> waiting) {
    for (int round = 1; !waiting.empty(); ++round) {
      std::set<std::string> pending;
      for (const auto* saved : waiting) pending.insert(saved->key);
      const auto this_round = std::exchange(waiting, {});
      for (const auto* saved : this_round) {
        bool ready = true;
        const auto rules = replace_playlist_ids(saved->rules, [&](const std::string& key) {
          const auto known = playlist_ids_.find(key);
          if (known != playlist_ids_.end()) return known->second.text();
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
    co_return Result<void>();
  }

  Task<Result<void>> merge_smart_playlist(const SavedPlaylist& saved, std::string rules) {
    if (const auto same = claim(saved.name, true)) {
      playlist_ids_.emplace(saved.key, *same);
      co_return Result<void>();
    }
    auto checked = smart::canonical_rules(rules);
    if (!checked) co_return settle(checked, saved.name, report_.smart_playlists);
    auto content = content_of(saved);
    content.rules = std::move(*checked);
    co_return co_await create(saved.key, std::move(content), report_.smart_playlists);
  }

  Task<Result<void>> merge_bookmarks() {
    if (history_.bookmarks().empty()) co_return Result<void>();
    KADENZA_CO_TRY(const auto existing, co_await listeners_.bookmarks(who_, deadline()));
    KADENZA_CO_TRY_VOID(require_complete());
    std::unordered_set<SongId> marked;
    for (const Bookmark& bookmark : existing) marked.insert(bookmark.song);
    std::vector<Bookmark> bookmarks;
    for (const auto& saved : history_.bookmarks()) {
      const auto song = song_of(saved.song);
      if (song && marked.insert(*song).second)
        bookmarks.push_back({*song, saved.position, saved.comment, {}, {}});
    }
    const auto count = bookmarks.size();
    Result<void> written;
    if (!dry_run_ && count > 0)
      written = co_await listeners_.save_bookmarks(who_, std::move(bookmarks), deadline());
    co_return settle(written, core::message("import_part_bookmarks", "Bookmarks"), report_.bookmarks, count);
  }

  Task<Result<void>> merge_queue() {
    if (history_.queue.songs.empty() || dry_run_) co_return Result<void>();
    KADENZA_CO_TRY(const auto existing, co_await listeners_.queue(who_, deadline()));
    KADENZA_CO_TRY_VOID(require_complete());
    if (!existing.songs.empty()) co_return Result<void>();
    std::unordered_map<SongId, SongId> matches;
    for (std::size_t i = 0; i < found_.size(); ++i) {
      const auto& id = history_.entries()[i].id;
      if (const auto song = song_of(i); song && id) matches.emplace(SongId{id->bytes}, *song);
    }
    auto queue = history_.queue;
    for (SongId& song : queue.songs) {
      if (const auto match = matches.find(song); match != matches.end()) song = match->second;
    }
    co_return co_await listeners_.save_queue(who_, std::move(queue), deadline());
  }

  Task<Result<void>> merge_stations() {
    if (history_.stations().empty()) co_return Result<void>();
    KADENZA_CO_TRY(const auto existing, co_await listeners_.radio_stations(deadline()));
    std::set<std::string> urls;
    for (const auto& station : existing) urls.insert(station.stream_url);
    for (const auto& station : history_.stations()) {
      if (!urls.insert(station.stream_url).second) continue;
      Result<RadioStation> saved;
      if (!dry_run_) saved = co_await listeners_.save_radio_station(who_, station, deadline());
      KADENZA_CO_TRY_VOID(settle(saved, station.name, report_.radio_stations));
    }
    co_return Result<void>();
  }

  const History& history_;
  Matcher& matcher_;
  Listeners& listeners_;
  const Principal who_;
  const WallTime now_;
  const bool dry_run_;
  std::shared_ptr<const Annotations> mine_;  ///< before the import
  std::vector<Found> found_;                 ///< for each entry
  std::vector<PlaylistInfo> unclaimed_;
  std::map<std::string, PlaylistId> playlist_ids_;  ///< by SavedPlaylist::key
  Report report_;
};

}  // namespace

Task<Result<Report>> merge(const History& history, Matcher& matcher, Listeners& listeners,
                           MergeRequest request) {
  Merger merger(history, matcher, listeners, std::move(request));
  co_return co_await merger.run();
}

}  // namespace kadenza::core::importing
